/* SPDX-License-Identifier: GPL-2.0-or-later */
/* New: creates a resource or a fence device. The user chooses an agent, then fills in its form. */

import {may} from "../core/access.js";
import {goAfter} from "../core/change.js";
import {configuration} from "../core/configuration.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {drawNow, state} from "../core/state.js";
import {button, card, heading, linkButton} from "../core/widgets.js";
import {addChild, agentAttributes, findResource, freeId, sectionOf, writePair} from "../core/xml.js";
import {agentChooser} from "./agents.js";
import {SUBMIT, allLoaded, drawParts, nameField, notPermitted, proposeEdit} from "./editing.js";
import {advisedOperations, agentMetadata, canPromote, isFenceAgent, optionTable} from "./metadata.js";
import {descriptionPart, drawAgent, metaPart, primitiveParts} from "./parts.js";

export const CLONE_MODES = [["clone", "On every node (clone)"], ["promotable", "On every node, one promoted (promotable clone)"]];

/* Returns the element that the new primitive goes into. */
function parentFor(root, {id, mode, group}) {
  const resources = sectionOf(root, "resources") ?? addChild(root, "resources");
  if (mode) {
    const clone = addChild(resources, "clone", {id: freeId(root, `${id}-clone`)});
    if (mode === "promotable") writePair(clone, "meta_attributes", ["promotable"], "true");
    return clone;
  }
  const parent = group ? findResource(root, group) : resources;
  if (group && parent?.tagName !== "group") throw new Error(`group "${group}" no longer exists; choose another group`);
  return parent;
}

/* Returns a function that draws the form for one agent. */
function agentForm(form, {root: first, agent, metadata, options, onBack}) {
  const isDevice = isFenceAgent(agent);
  const {parameters, operations} = primitiveParts(form, {element: null, agent, metadata, options});
  const description = descriptionPart(form, null);
  const sections = [...parameters, operations, metaPart(form, {root: first, element: null, options})];
  const parts = [description, ...sections];
  const advise = () => operations.advise(advisedOperations(agent, metadata, form.values.mode === "promotable"));
  const onSubmit = async ({id}) => {
    const result = await proposeEdit(`Add ${isDevice ? "fence device" : "resource"} ${id}`, form, parts, root => {
      const primitive = addChild(parentFor(root, form.values), "primitive", {id, ...agentAttributes(agent)});
      parts.forEach(part => part.write(primitive));
    });
    goAfter(result, ...isDevice ? ["fencing"] : ["resource", id]);
  };
  const modes = [["", "On one node"], ...CLONE_MODES.slice(0, canPromote(metadata) ? 2 : 1)];
  advise();
  return root => {
    const groups = [...root.querySelectorAll("resources group")].map(one => one.id);
    return form.draw({submit: SUBMIT, onSubmit, controls: linkButton("Cancel", isDevice ? "fencing" : "resources")},
      card(isDevice ? "Fence device" : "Resource", drawAgent(agent, metadata),
        el("div", null, button("Choose another agent", onBack)),
        el("div", {class: "settings"}, nameField(form, root), description.draw(),
          !isDevice && form.field("mode", "Runs", {choices: modes, onChange: advise}),
          !isDevice && !form.values.mode && groups.length > 0 &&
            form.field("group", "Group",
              {choices: [["", "none"], ...groups], help: "The resource becomes the group's last member."}))),
      drawParts(sections));
  };
}

export function creation(isDevice) {
  let agent = null;
  let form = new Form();
  let drawForm = null;
  const choose = name => {
    agent = name;
    drawForm = null;
    form = new Form({id: form.values.id});
    drawNow();
    document.querySelector("#page h1").focus();
  };
  const drawChooser = agentChooser(isDevice, choose);
  const drawBody = () => {
    const queries = [configuration(), optionTable()];
    if (!agent) return drawChooser();
    return allLoaded([...queries, agentMetadata(agent)], ({root}, options, metadata) =>
      (drawForm ??= agentForm(form, {root, agent, metadata, options, onBack: () => choose(null)}))(root));
  };
  return () => el("div", {class: "stack resource-form"}, heading(isDevice ? "Add fence device" : "Add resource"),
    may("new-resource") ? drawBody() : state.permissions && notPermitted("add resources"));
}

export default () => creation(false);
