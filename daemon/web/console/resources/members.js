/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Members: the part of a form that chooses and orders the members of a group. */

import {el} from "../core/dom.js";
import {drawNow} from "../core/state.js";
import {button} from "../core/widgets.js";
import {agentOf, childrenOf, findResource, isTopLevel, membersOf, sectionOf} from "../core/xml.js";
import {isFenceAgent} from "./metadata.js";

export class Members {
  constructor(form, root, ids) {
    const free = childrenOf(sectionOf(root, "resources"), "primitive").filter(one => !isFenceAgent(agentOf(one)));
    Object.assign(this, {form, before: ids, ids: [...ids], key: form.newKey()});
    this.candidates = [...new Set([...ids, ...free.map(one => one.id)])];
  }

  changes() {
    return this.ids.join(" ") === this.before.join(" ") ? [] : [{names: []}];
  }

  /* A member that is removed stays in the configuration, outside the group. */
  write(group) {
    if (!this.changes().length) return;
    const root = group.closest("configuration");
    membersOf(group).filter(one => !this.ids.includes(one.id)).forEach(one => sectionOf(root, "resources").append(one));
    for (const id of this.ids) {
      const member = findResource(root, id);
      if (!member || !(isTopLevel(member) || member.parentElement === group)) {
        throw new Error(`cannot add resource "${id}": it was deleted, grouped or cloned meanwhile; remove it from the list`);
      }
      group.append(member);
    }
  }

  drawMember(id, index) {
    const control = (text, label, isPossible, act) => button(text, ({target}) => {
      if (!isPossible) return;
      this.ids.splice(index, 1);
      act();
      drawNow();
      if (target.isConnected) target.focus();
      else this.form.focus(this.key);
    }, {"aria-label": label, "aria-disabled": String(!isPossible)});
    return el("li", {key: id, class: "row"}, el("span", null, el("span", {class: "dim"}, `${index + 1}. `), id),
      control("↑", `Move ${id} up`, index > 0, () => this.ids.splice(index - 1, 0, id)),
      control("↓", `Move ${id} down`, index < this.ids.length - 1, () => this.ids.splice(index + 1, 0, id)),
      control("Remove", `Remove ${id}`, this.ids.length > 1, () => null));
  }

  draw() {
    const offered = this.candidates.filter(id => !this.ids.includes(id));
    const typed = this.form.values[this.key] ?? "";
    const add = () => {
      const id = this.form.values[this.key]; /* The last keystroke might not have been drawn yet. */
      if (!offered.includes(id)) return this.form.reject("choose a resource that is in no group or clone", this.key);
      this.ids.push(id);
      this.form.values[this.key] = "";
      this.form.errors.delete(this.key);
    };
    return [
      el("p", {class: "dim help"}, "Members run on the same node. They start in this order and stop in reverse."),
      el("ol", {class: "list resource-members"}, this.ids.map((id, i) => this.drawMember(id, i))),
      el("div", {class: "row resource-adder"},
        this.form.field(this.key, "Resource to add", {
          suggestions: offered.filter(id => id.includes(typed)).slice(0, 50), onEnter: add,
          placeholder: offered.length ? "" : "no ungrouped resource is left",
          check: () => "press Add member, or clear this field"}),
        button("Add member", add)),
    ];
  }
}
