/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Agents: a searchable choice among the agents that are installed on the console's node. */

import {read} from "../core/api.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {query} from "../core/state.js";
import {button, card, loaded, pager} from "../core/widgets.js";

const PAGE_SIZE = 24;
/* An instance of a systemd template, such as systemd:getty@tty1, is in no list. */
const UNIT = /^systemd:[\w.@-]+$/;
/* What users search for, where the name does not contain it. */
const KEYWORDS = {
  "ocf:muster:ip": "virtual floating address vip ipv4 ipv6",
  "ocf:heartbeat:IPaddr2": "virtual floating address vip ipv4 ipv6",
};

async function listAgents(isDevice) {
  const sources = isDevice ? [["stonith"]]
    : [...(await read("agent-classes")).ocf.map(provider => ["ocf", provider]), ["systemd"], ["lsb"]];
  const agents = [];
  /* One at a time: the server runs few commands at once. */
  for (const [kind, provider] of sources) {
    const prefix = provider ? `${kind}:${provider}` : kind;
    for (const type of await read("agent-list", {class: kind, provider})) agents.push({prefix, type, name: `${prefix}:${type}`});
  }
  return agents;
}

function search(agents, text) {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  const isExact = one => [one.type, one.name].some(name => words.includes(name.toLowerCase()));
  const textOf = one => `${one.name.toLowerCase()} ${KEYWORDS[one.name] ?? ""}`;
  const found = agents.filter(one => words.every(word => textOf(one).includes(word)));
  if (UNIT.test(text) && !found.some(isExact)) found.push({prefix: "systemd", type: text.replace("systemd:", ""), name: text});
  return found.sort((a, b) => isExact(b) - isExact(a));
}

/* Returns a function that draws the choice. */
export function agentChooser(isDevice, onChoice) {
  const form = new Form();
  const page = pager(PAGE_SIZE);
  const drawList = agents => el("ul", {class: "resource-agents"}, agents.map(({name, type, prefix}) => el("li", {key: name},
    button([el("strong", null, type), el("span", {class: "dim help"}, prefix)], () => onChoice(name), {"aria-label": name}))));
  return () => {
    const agents = query("agents " + isDevice, () => listAgents(isDevice), {refresh: "never"});
    const found = () => search(agents.value ?? [], form.values.search?.trim() ?? "");
    return card("Choose an agent",
      form.field("search", "Search agents", {
        type: "search", onEnter: () => found().length && onChoice(found()[0].name),
        help: isDevice ? "The fence agent controls the hardware that powers a node off, such as fence_ipmilan for IPMI."
          : "The agent starts, stops and monitors the resource, such as ocf:muster:ip for a virtual IP " +
            "address, or a systemd unit."}),
      loaded(agents, () => found().length ? page(found(), drawList) : el("p", {role: "status"},
        `No installed agent matches. Install its package, such as ${isDevice ? "fence-agents" : "resource-agents"}, ` +
        "on every node and reload this page.")));
  };
}
