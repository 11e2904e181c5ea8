/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edit: the form for an existing primitive, group, clone or bundle. */

import {may} from "../core/access.js";
import {goAfter} from "../core/change.js";
import {configuration} from "../core/configuration.js";
import {el} from "../core/dom.js";
import {state} from "../core/state.js";
import {heading, link, linkButton} from "../core/widgets.js";
import {agentOf, findResource, membersOf} from "../core/xml.js";
import {allLoaded, editor, notPermitted} from "./editing.js";
import {Members} from "./members.js";
import {agentMetadata, optionTable} from "./metadata.js";
import {descriptionPart, drawAgent, metaPart, primitiveParts, titled} from "./parts.js";

const KINDS = {primitive: "Resource", group: "Group", clone: "Clone", master: "Clone", bundle: "Bundle"};

function drawIntroduction(element, agent, metadata) {
  const template = element.getAttribute("template");
  if (element.tagName === "bundle") {
    return el("p", null, "To change the container, network or storage, use the ", link("text editor", "editor"), ".");
  }
  if (element.tagName !== "primitive") {
    return el("p", {class: "row"}, membersOf(element).map(({id}) => link(`Edit ${id}`, "resource", id, "edit")));
  }
  return [drawAgent(agent, metadata), template &&
    el("p", null, `Values that are not set here come from the template "${template}".`)];
}

function partsOf(form, {root, element, agent, metadata, options}) {
  const description = descriptionPart(form, element);
  const parts = [{...description, title: KINDS[element.tagName],
                  draw: () => [drawIntroduction(element, agent, metadata), description.draw()]}];
  if (element.tagName === "group") parts.push(titled("Members", new Members(form, root, membersOf(element).map(one => one.id))));
  if (element.tagName === "primitive") {
    const {parameters, operations} = primitiveParts(form, {element, agent, metadata, options});
    parts.push(...parameters, operations);
  }
  return [...parts, metaPart(form, {root, element, options})];
}

export default ({id}) => {
  const drawEditor = editor({
    title: `Edit ${id}`, subject: `resource "${id}"`,
    select: root => [findResource(root, id)],
    write: (root, parts) => parts.forEach(part => part.write(findResource(root, id))),
    onDone: result => goAfter(result, "resource", id),
  });
  const drawForm = ({root}, options) => {
    const element = findResource(root, id);
    if (!element) {
      return el("p", {class: "card"}, `Resource "${id}" is not in the configuration. See the `,
        link("list of resources", "resources"), ".");
    }
    const agent = element.tagName === "primitive" ? agentOf(element) : "";
    return allLoaded([agentMetadata(agent)], metadata =>
      drawEditor(root, form => partsOf(form, {root, element, agent, metadata, options})));
  };
  return () => el("div", {class: "stack resource-form"}, heading(`Edit ${id}`, linkButton("Cancel", "resource", id)),
    may("resource", id) ? allLoaded([configuration(), optionTable()], drawForm) : state.permissions &&
      notPermitted(`change resource "${id}"`));
};
