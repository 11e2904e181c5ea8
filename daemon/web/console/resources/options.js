/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Options: cluster options, resource defaults and operation defaults, from muster's option table. */

import {may, unlessHidden} from "../core/access.js";
import {configuration} from "../core/configuration.js";
import {el} from "../core/dom.js";
import {card, heading} from "../core/widgets.js";
import {addChild, sectionOf} from "../core/xml.js";
import {drawPairs} from "./definition.js";
import {allLoaded, editor, notPermitted} from "./editing.js";
import {optionTable} from "./metadata.js";
import {titled} from "./parts.js";
import {Settings} from "./settings.js";

const SECTIONS = [
  {title: "Cluster options", section: "crm_config", tag: "cluster_property_set", scope: "cluster", noun: "cluster option",
   isFirst: (_, i) => i < 4},
  {title: "Resource defaults", section: "rsc_defaults", tag: "meta_attributes", scope: "resource", noun: "resource default",
   isFirst: one => ["resource-stickiness", "migration-threshold"].includes(one.name)},
  /* These attributes identify an operation, so they have no default. */
  {title: "Operation defaults", section: "op_defaults", tag: "meta_attributes", scope: "operation", noun: "operation default",
   isFirst: one => one.name === "timeout", omitted: ["id", "name", "interval", "role"]},
];

const partsOf = (form, root, options) => SECTIONS.map(one => titled(one.title, new Settings(form, {
  ...one, owner: sectionOf(root, one.section), settings: options(one.scope).filter(({name}) => !one.omitted?.includes(name)),
})));

const write = (root, parts) => SECTIONS.forEach(({section}, i) => {
  if (parts[i].changes().length) parts[i].write(sectionOf(root, section) ?? addChild(root, section));
});

const drawValues = root => [
  SECTIONS.map(({title, section, tag}) => card(title,
    drawPairs(sectionOf(root, section), tag) ||
      el("p", {class: "dim"}, unlessHidden("Nothing is set; the defaults apply.", "values")))),
  notPermitted("change these options"),
];

export default () => {
  const drawEditor = editor({title: "Change options", subject: "the options", write,
                             select: root => SECTIONS.map(({section}) => sectionOf(root, section))});
  return () => el("div", {class: "stack resource-form"}, heading("Options"),
    allLoaded([configuration(), optionTable()], ({root}, options) =>
      may("options") ? drawEditor(root, form => partsOf(form, root, options)) : drawValues(root)));
};
