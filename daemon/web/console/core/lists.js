/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists: groups and searches. Pure functions. */

/* Returns a Map from each key to its items. */
export function groupBy(items, keyOf) {
  const groups = new Map();
  for (const item of items) {
    const key = keyOf(item);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key).push(item);
  }
  return groups;
}

/* Returns whether a text contains all words of 'search', in any case and order. */
export const hasWords = (text, search = "") =>
  search.toLowerCase().split(/\s+/).every(word => text.toLowerCase().includes(word));
