/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rejection: finds the field of a form that a command has rejected.
 *
 * Invariant: only the fields of a diagnostic count, never its text. */

/* Returns the diagnostic of a failed command, or an empty object. */
export const diagnosticOf = ({answer}) =>
  answer?.diagnostic ?? answer?.diagnostics?.find(one => one.severity === "error") ?? {};

/* Returns the name of the rejected parameter, or of the option without its dashes. */
export const fieldOf = error => error.field ?? diagnosticOf(error).name?.replace(/^--/, "");

/* Returns the rejected one of 'changes', which are {names, value, operation}. */
export function changeOf(error, changes) {
  const {name, value, operation} = diagnosticOf(error);
  const scoreOf = one => 2 * (one.value === value) + (one.operation === operation);
  return changes.filter(one => one.names.includes(name)).sort((a, b) => scoreOf(b) - scoreOf(a))[0];
}
