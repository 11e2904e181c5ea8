/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Code: a text field for the crm language that marks problems at their line. It is CodeMirror,
 * or a plain field on a node without that library. */

import {el, widget} from "../core/dom.js";
import {sentence} from "../core/format.js";
import {query, redraw} from "../core/state.js";
import {loadCodeMirror} from "../core/trusted.js";
import {mode} from "./crm.js";

const LABEL = "Configuration in the crm language";

export class CodeField {
  /* onInput(text) is called for what the user types. */
  constructor(onInput) {
    Object.assign(this, {onInput, editor: null, text: null, problems: null, marks: [], target: null});
  }

  /* Moves the cursor to a line and column, both from 0, as soon as the field is in the page. */
  goTo(line, column = 0) {
    this.target = {line, ch: column};
    redraw();
  }

  mount(CodeMirror, element) {
    CodeMirror.defineMode("crm", mode);
    this.editor = CodeMirror(element, {
      value: this.text = "", mode: "crm", theme: "muster", lineNumbers: true, lineWrapping: true, tabSize: 4,
      screenReaderLabel: LABEL, inputStyle: "textarea",
      /* Tab leaves the field, as everywhere else. */
      extraKeys: {Tab: false, "Shift-Tab": false},
    });
    this.editor.on("change", (editor, {origin}) => origin !== "setValue" && this.onInput(this.text = editor.getValue()));
    /* Keyboard users scroll with the cursor; the attributes let assistive technology know the region. */
    for (const [name, value] of [["tabindex", 0], ["role", "group"], ["aria-label", "Scrollable text"]]) {
      this.editor.getScrollerElement().setAttribute(name, value);
    }
    this.problems = null;
    return () => { this.editor = null; };
  }

  mark(problems) {
    const {editor} = this;
    this.marks.splice(0).forEach(mark => mark.clear());
    for (const {severity, text, line, column, width} of problems.filter(one => one.line !== null)) {
      const at = Math.min(line, editor.lastLine());
      this.marks.push(editor.addLineWidget(at, el("p", {class: `code-problem ${severity}`}, sentence(text))));
      if (width) this.marks.push(editor.markText({line: at, ch: column}, {line: at, ch: column + width},
        {className: `code-mark ${severity}`}));
    }
  }

  update({text, problems, isReadOnly}) {
    const {editor} = this;
    if (text !== this.text) {
      const [cursor, {left, top}] = [editor.getCursor(), editor.getScrollInfo()];
      editor.setValue(this.text = text);
      editor.setCursor(cursor);
      editor.scrollTo(left, top);
      /* Undoing a merge would silently take back what others have changed. */
      editor.clearHistory();
      this.problems = null;
    }
    if (editor.getOption("readOnly") !== isReadOnly) editor.setOption("readOnly", isReadOnly);
    if (problems !== this.problems) editor.operation(() => this.mark(this.problems = problems));
    if (this.target) {
      editor.setCursor(this.target);
      editor.scrollIntoView(null, editor.getScrollInfo().clientHeight / 3);
      editor.focus();
      this.target = null;
    }
  }

  mountPlain(element) {
    this.text = "";
    element.append(el("textarea", {class: "code", "aria-label": LABEL, spellcheck: "false", wrap: "off",
                                   oninput: ({target}) => this.onInput(this.text = target.value)}));
  }

  /* The plain field has no marks, so a jump selects the rest of the line. */
  updatePlain(field, {text, isReadOnly}) {
    if (text !== this.text) {
      const {selectionStart, scrollTop} = field;
      Object.assign(field, {value: this.text = text, selectionStart, selectionEnd: selectionStart, scrollTop});
    }
    field.readOnly = isReadOnly;
    if (!this.target) return;
    const lines = text.split("\n").slice(0, this.target.line + 1);
    const end = lines.join("\n").length;
    field.setSelectionRange(end - lines.at(-1).length + this.target.ch, end);
    field.focus();
    field.scrollTop = lines.length * parseFloat(getComputedStyle(field).lineHeight) - field.clientHeight / 3;
    this.target = null;
  }

  /* 'content' is {text, problems, isReadOnly}. Problems are marked again when the array is another. */
  draw(content) {
    const {value: CodeMirror} = query("CodeMirror", loadCodeMirror, {refresh: "never"});
    if (CodeMirror) {
      return widget({class: "code", key: "code"},
        {mount: element => this.mount(CodeMirror, element), update: () => this.update(content)});
    }
    return CodeMirror === false && widget({key: "plain"},
      {mount: element => this.mountPlain(element), update: element => this.updatePlain(element.firstChild, content)});
  }
}
