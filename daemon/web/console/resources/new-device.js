/* SPDX-License-Identifier: GPL-2.0-or-later */
/* New device: the view that creates a fence device. */

import {creation} from "./new.js";

export default () => creation(true);
