/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Routes: the sections of the console and the address of each view.
 *
 * A view is a module whose default export is called with the parameters of the address when the
 * user opens it. It returns a function that draws the view; its variables are the view's state.
 * A route with a 'tab' is listed below its section, and the first route of a section opens it.
 * With 'isForm', Back and Forward return to the view with what was typed into it.
 * With 'isPast', the frame labels what it shows of the present. */

export const SECTIONS = {
  "Overview": [
    {path: "", module: "overview/overview.js"},
  ],
  "Map": [
    {path: "map", module: "map/map.js", tab: "Picture"},
    {path: "constraints", module: "map/constraints.js", tab: "Constraints"},
  ],
  "Resources": [
    {path: "resources", module: "operations/resources.js"},
    {path: "resource/:id", module: "operations/resource.js"},
    {path: "resource/:id/edit", module: "resources/edit.js", isForm: true},
    {path: "new-resource", module: "resources/new.js", isForm: true},
    {path: "protect", module: "resources/protect.js", isForm: true},
  ],
  "Nodes": [
    {path: "nodes", module: "operations/nodes.js"},
    {path: "node/:name", module: "operations/node.js"},
  ],
  "Fencing": [
    {path: "fencing", module: "resources/fencing.js"},
    {path: "new-fence-device", module: "resources/new-device.js", isForm: true},
  ],
  "Configuration": [
    {path: "editor", module: "configuration/editor.js", tab: "Editor"},
    {path: "templates", module: "configuration/templates.js", tab: "Templates", isForm: true},
    {path: "revisions", module: "configuration/revisions.js", tab: "Revisions"},
    {path: "revision/:id", module: "configuration/revision.js"},
    {path: "options", module: "resources/options.js", tab: "Options", isForm: true},
  ],
  "Jobs": [
    {path: "jobs", module: "jobs/list.js", tab: "Jobs"},
    {path: "schedules", module: "jobs/schedules.js", tab: "Schedules"},
    {path: "job/:id", module: "jobs/job.js"},
    {path: "new-job", module: "jobs/submit.js", isForm: true},
    {path: "new-schedule", module: "jobs/new-schedule.js", isForm: true},
  ],
  "History": [
    {path: "events", module: "history/events.js", tab: "Events"},
    {path: "failovers", module: "history/failovers.js", tab: "Failovers"},
    {path: "failover/:id", module: "history/timeline.js"},
    {path: "graphs", module: "history/graphs.js", tab: "Graphs"},
    {path: "past", module: "history/past.js", tab: "Past state"},
    {path: "past/:at", module: "history/past.js", isPast: true},
    {path: "past/:at/:view", module: "history/past.js", isPast: true},
    {path: "past/:at/:view/:id", module: "history/past.js", isPast: true},
  ],
  "Checks": [
    {path: "checks", module: "operations/checks.js"},
  ],
};

function match(pattern, parts) {
  const words = pattern.split("/");
  const isMatch = words.length === parts.length && words.every((word, i) => word[0] === ":" || word === parts[i]);
  return isMatch && Object.fromEntries(words.flatMap((word, i) => word[0] === ":" ? [[word.slice(1), parts[i]]] : []));
}

function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/* Returns {section, route, parameters} for the fragment of an address, or null. The parameters
 * include those of its query, as in #/events?node=node1. */
export function findRoute(hash) {
  const [path, search] = hash.replace(/^#\/?/, "").split("?");
  const parts = path.split("/").map(decode);
  for (const [section, routes] of Object.entries(SECTIONS)) {
    for (const route of routes) {
      const found = match(route.path, parts);
      if (found) return {section, route, parameters: {...Object.fromEntries(new URLSearchParams(search)), ...found}};
    }
  }
  return null;
}
