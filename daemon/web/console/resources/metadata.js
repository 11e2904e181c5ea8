/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Metadata: what agents and "muster configure describe" declare, in one form.
 *
 * A setting is {name, oldName, type, default, choices, help, details, isRequired, isSecret,
 * isDeprecated, isObsolete, isAutomatic, isForClones}. */

import {CommandError, read} from "../core/api.js";
import {sentence} from "../core/format.js";
import {query} from "../core/state.js";

const fromOption = option => ({
  ...option, oldName: option.old_name, isForClones: option.clones_only, isObsolete: option.effect !== "obeyed",
  help: option.effect === "none" ? `No effect: ${option.help}` : sentence(option.help),
});

/* A query whose value is a function from a scope to its settings. */
export const optionTable = () => query("option-table", async () => {
  const settings = (await read("describe")).options.map(fromOption);
  return scope => settings.filter(one => one.scope === scope);
}, {refresh: "never"});

const fromParameter = one => ({
  name: one.name, type: one.type ?? "string", default: one.default, choices: one.choices, successorOf: one.obsoletes,
  help: one.shortdesc || one.longdesc, details: one.shortdesc && one.longdesc !== one.shortdesc && one.longdesc,
  isRequired: one.required && !one.default, isDeprecated: one.deprecated, isAutomatic: one.automatic,
  isSecret: one.secret && one.type !== "boolean", isOfAgent: true,
});

export const isFenceAgent = agent => agent.startsWith("stonith:");

/* A query whose value is {summary, description, parameters, actions, problem}. Metadata that cannot
 * be read is a 'problem' rather than an error, because the resource must stay editable. */
export const agentMetadata = agent => query(`agent ${agent}`, async () => {
  const none = {parameters: [], actions: []};
  if (!agent.startsWith("ocf:") && !isFenceAgent(agent)) return none;
  try {
    const {shortdesc, longdesc, parameters, actions} = await read("agent-info", {agent});
    return {summary: shortdesc, description: longdesc, actions: actions.filter(one => one.name),
            parameters: parameters.filter(one => one.name).map(fromParameter)};
  } catch (problem) {
    if (!(problem instanceof CommandError)) throw problem; /* The request has failed, not the agent: try again. */
    return {...none, problem};
  }
}, {refresh: "never"});

export const canPromote = ({actions}) => actions.some(one => one.name === "promote");

const isPromotedRole = role => /^(promoted|master)$/i.test(role ?? "");

function advisedMonitors(agent, actions, isPromotable) {
  /* A deeper check typically needs parameters of its own. */
  const monitors = actions.filter(one => one.name === "monitor" && !Number(one.depth));
  const usual = monitors.find(one => !one.role) ?? monitors.find(one => !isPromotedRole(one.role));
  const first = {name: "monitor", timeout: usual?.timeout,
                 interval: parseFloat(usual?.interval) ? usual.interval : isFenceAgent(agent) ? "60s" : "30s"};
  if (!isPromotable) return [first];
  const promoted = monitors.find(one => isPromotedRole(one.role)) ?? first;
  /* Two monitors of a resource cannot have the same interval. */
  const interval = parseFloat(promoted.interval) && parseFloat(promoted.interval) !== parseFloat(first.interval)
    ? promoted.interval : first.interval.replace(/\d+/, number => Number(number) + 1);
  return [first, {name: "monitor", role: "Promoted", interval, timeout: promoted.timeout}];
}

/* The operations of a new resource: monitors, and the timeouts that the agent advises. */
export function advisedOperations(agent, {actions}, isPromotable) {
  const names = ["start", "stop", ...isPromotable ? ["promote", "demote", "notify"] : [], "migrate_to", "migrate_from"];
  /* systemd itself waits 90 s for a unit by default. */
  const advice = agent.startsWith("systemd:") ? [{name: "start", timeout: "100s"}, {name: "stop", timeout: "100s"}] : actions;
  return [...advisedMonitors(agent, actions, isPromotable),
          ...names.flatMap(name => advice.find(one => one.name === name && one.timeout) ?? [])
            .map(({name, timeout}) => ({name, interval: "0s", timeout}))];
}
