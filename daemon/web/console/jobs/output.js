/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Output: reads and shows the output of one run of a task while it grows.
 *
 * Invariants: no byte is shown twice, the page holds a bounded amount of text, and text that
 * the user has scrolled back to is not discarded. */

import {ask} from "../core/api.js";
import {el, widget} from "../core/dom.js";
import {query, redraw} from "../core/state.js";
import {button, failure} from "../core/widgets.js";

const TEXT_LENGTH_MAX = 200 * 1000;
const POLL_MS = 1000;
/* The server limits the requests of a client. */
const CHUNKS_PER_POLL = 6;
const FULL_CHUNK_SIZE = 16 * 1024;

function bytesOf(digits) {
  const digit = i => (code => code > 57 ? code - 87 : code - 48)(digits.charCodeAt(i));
  return new Uint8Array(digits.length / 2).map((_, i) => digit(2 * i) << 4 | digit(2 * i + 1));
}

/* Control characters become their symbols, such as ␛. */
const visible = text => text.replace(/[^\P{Cc}\t\n\r]/gu, one =>
  one < " " ? String.fromCharCode(0x2400 + one.charCodeAt(0)) : "\ufffd");

const isAtEnd = box => box.scrollHeight - box.scrollTop - box.clientHeight < 8;

export class Output {
  text = "";
  offset = 0;
  decoder = new TextDecoder();
  isCut = false;
  isMissing = false;
  isComplete = false;
  isBehind = false;
  box = null;
  shown = "";

  constructor(id, {part, run}) {
    this.source = {id, part, run};
  }

  get isFollowing() {
    return !this.box || isAtEnd(this.box);
  }

  get isPaused() {
    return !this.isFollowing && this.text.length >= TEXT_LENGTH_MAX;
  }

  append({offset, size, data}) {
    if (offset > this.offset) {
      this.text += `${this.decoder.decode()}\n[${offset - this.offset} bytes are no longer kept]\n`;
    }
    this.text += visible(this.decoder.decode(bytesOf(data), {stream: true}));
    this.offset = offset + size;
    if (this.text.length > TEXT_LENGTH_MAX && this.isFollowing) {
      this.text = this.text.slice(-TEXT_LENGTH_MAX / 2).replace(/^[^\n]{0,1000}\n|^[\udc00-\udfff]/, "");
      this.isCut = true;
    }
  }

  /* 'hasEnded' was known before the request, so no last line is missed. */
  async read(hasEnded) {
    for (let i = 0; i < CHUNKS_PER_POLL && !this.isComplete && !this.isPaused; i++) {
      const {offset} = this;
      const {facts} = await ask("job-output", {...this.source, offset});
      /* The user has left this run and returned, and a newer read was faster. */
      if (offset !== this.offset) break;
      this.isMissing = facts.size < 0;
      this.isBehind = facts.size >= FULL_CHUNK_SIZE;
      if (facts.size > 0) {
        this.append(facts);
      } else if (hasEnded) {
        this.text += this.decoder.decode();
        this.isComplete = true;
      }
      if (!hasEnded && !this.isBehind) break;
    }
    return true;
  }

  /* Appending keeps the user's selection. */
  update(box) {
    const isNew = box !== this.box;
    if (!isNew && this.shown === this.text) return;
    const isFollowing = isNew || isAtEnd(box);
    if (!isNew && box.firstChild && this.text.startsWith(this.shown)) {
      box.firstChild.appendData(this.text.slice(this.shown.length));
    } else {
      box.textContent = this.text;
    }
    Object.assign(this, {box, shown: this.text});
    if (isFollowing) box.scrollTop = box.scrollHeight;
  }

  describe(hasEnded) {
    if (this.isComplete && this.isMissing) return "The node has no output: the run did not start, or its output has expired.";
    if (this.isComplete) return this.text ? "End of the output." : "The task printed nothing.";
    if (this.isPaused) return "Paused while you read.";
    return hasEnded || this.isBehind ? "Loading …" : "The task is running; new output appears here.";
  }

  draw(hasEnded) {
    const {id, part, run} = this.source;
    const {error} = query(`output ${run}`, () => this.read(hasEnded), {refresh: POLL_MS, pauseMs: POLL_MS / 2});
    return [
      this.isCut && el("p", {class: "dim"}, "Only the latest output is shown. For all of it, run ",
        el("code", null, `muster job output ${id}.${part}`), "."),
      this.text !== "" && widget({key: `run${run}`, id: "output", class: "job-output", role: "region",
                                  "aria-label": "Output text", tabindex: 0, onscroll: redraw},
                                 {mount: () => {}, update: box => this.update(box)}),
      error ? failure(error) : el("div", {class: "row apart job-status"},
        el("p", {class: "dim", id: "output-state"}, this.describe(hasEnded)),
        !this.isFollowing && button("Go to the end", () => {
          this.box.scrollTop = this.box.scrollHeight;
          this.box.focus();
        })),
    ];
  }
}
