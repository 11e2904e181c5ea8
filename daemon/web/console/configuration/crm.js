/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Crm: what the editor knows about the text of the crm language: where its statements are, and
 * how a value is quoted. The meaning of a text is left to "muster". Pure functions. */

/* Quotes 'value' unless the lexer would read it as one word. */
export const quote = value => /^[\w./:,@-]+$/.test(value) ? value : `"${value.replace(/["\\]/g, "\\$&")}"`;

/* The ID that a statement defines; "" if it has none. */
function idOf(source) {
  const [keyword, first = "", second = ""] = source.replaceAll("\\\n", " ").trim().split(/\s+/, 3);
  if (keyword === "xml") return /\bid="([^"]*)"/.exec(source)?.[1] ?? "";
  if (keyword === "fencing_topology") return keyword;
  const word = keyword === "node" && first.endsWith(":") ? second : first;
  return word.replace(/^\$id=/, "").replace(/:.*/, "");
}

/* Returns {key, id, line, end, text} for each statement. 'text' includes the comments before the
 * statement; 'line' is its first line after them and 'end' the line that follows it, both from 0.
 * Keys are unique, and the texts together are the whole input. */
export function statementsOf(text) {
  const lines = text.replace(/\n$/, "").split("\n");
  const statements = [];
  const keys = new Set();
  for (let start = 0; start < lines.length;) {
    let line = start;
    while (line < lines.length && /^\s*(#|$)/.test(lines[line])) line++;
    let end = line + 1;
    const isXml = /^\s*xml\s/.test(lines[line] ?? "");
    while (end < lines.length && (/\\\s*$/.test(lines[end - 1]) || isXml && /^(\s+\S|<\/)/.test(lines[end]))) end++;
    const source = lines.slice(line, end).join("\n");
    const id = idOf(source);
    /* A node can have the name of a resource. */
    let key = /^\s*node\s/.test(source) ? `node ${id}` : id;
    while (keys.has(key)) key += "'";
    keys.add(key);
    statements.push({key, id, line, end, text: lines.slice(start, end).join("\n")});
    start = end;
  }
  return statements;
}

/* Combines two texts that were both made from 'base', statement by statement. Where both changed
 * a statement, the result has both versions between markers, which "muster" refuses.
 * Returns {text, conflicts}. */
export function merge(base, mine, theirs) {
  const [old, own, other] = [base, mine, theirs].map(text => new Map(statementsOf(text).map(one => [one.key, one.text])));
  const conflicts = [];
  const parts = [...new Set([...own.keys(), ...other.keys()])].flatMap(key => {
    const [was, is, their] = [old, own, other].map(texts => texts.get(key));
    if (is === was) return their ?? [];
    if (their === was || their === is) return is ?? [];
    conflicts.push(key);
    return ["<<<<<<< yours", is, "=======", their, ">>>>>>> the cluster's"].filter(Boolean);
  });
  return {text: `${parts.join("\n")}\n`, conflicts};
}

/* Adds the statements of 'addition' to 'text'. Options, whose values must not contain spaces, go
 * into the existing "property" statement, because a second one would replace it. */
export function append(text, addition) {
  const statements = statementsOf(text);
  const options = statements.find(one => one.key === "cib-bootstrap-options");
  for (const one of statementsOf(addition)) {
    const [keyword, ...pairs] = one.text.split(/\s+/);
    if (keyword !== "property" || !options) statements.push(one);
    else pairs.forEach(pair => {
      const old = new RegExp(`(?<=\\s)${pair.split("=")[0]}=\\S+`);
      options.text = old.test(options.text) ? options.text.replace(old, pair) : `${options.text} \\\n\t${pair}`;
    });
  }
  return `${statements.map(one => one.text).join("\n")}\n`;
}

/* The mode for CodeMirror. */
export const mode = () => ({
  startState: () => ({words: 0, isContinued: false}),
  blankLine: state => { state.isContinued = false; },
  token(stream, state) {
    if (stream.sol()) {
      if (!state.isContinued) state.words = 0;
      state.isContinued = /\\\s*$/.test(stream.string);
    }
    if (stream.eatSpace()) return null;
    if (stream.match(/^#(?![a-z][\w-]*(\s|$)).*/) || state.words === 0 && stream.match(/^#.*/)) return "comment";
    if (stream.match(/^\\\s*$/)) return "comment";
    if (stream.match(/^("(\\.|[^"\\])*"?|'[^']*'?)/)) return "string";
    const isValue = stream.string[stream.pos - 1] === "=";
    if (!isValue && stream.match(/^[^\s="']+=/)) return "attribute";
    if (!stream.match(/^[^\s"']+/)) stream.next();
    if (isValue) return "string";
    state.words++;
    if (state.words === 2) return "def";
    return state.words === 1 || /^(params|meta|op|utilization|attributes|rule)$/.test(stream.current()) ? "keyword" : null;
  },
});
