/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Resource: the state of one resource, the reason for its placement, and its actions. */

import {may} from "../core/access.js";
import {propose} from "../core/change.js";
import {button, heading} from "../core/widgets.js";

export default ({id}) => () => heading(id,
  may("resource", id) && button("Stop", () => propose(`Stop ${id}`, {do: "stop", resource: id})));
