/**
 * Adds an item to the top-level list `field` of a scenario, as its first one, and creates that list if necessary. The text
 * may be any YAML, so a result that is not valid is left to the parser.
 */
export function insert(text: string, field: string, item: string): string {
  const found = new RegExp(`^${field}:[ \\t]*(.*)$`, "m").exec(text);
  if (!found) return `${text.trimEnd()}\n${field}:\n  - ${item}\n`;
  const [line, value] = found;
  const before = text.slice(0, found.index);
  const after = text.slice(found.index + line.length);
  // A list in brackets, or a single item in braces, may begin on a later line, after comments.
  const rest = value + after;
  const gap = rest.match(/^(?:\s|#.*)*/)![0];
  const body = rest.slice(gap.length);
  if (body.startsWith("[")) {
    const opening = text.slice(0, text.length - body.length + 1);
    return `${opening}${item}${/^\[\s*\]/.test(body) ? "" : ", "}${body.slice(1)}`;
  }
  if (body.startsWith("{")) return `${`${before}${field}: ${gap}`.trimEnd()}\n  - ${item}\n  - ${body}`;
  const indent = after.match(/^(?:\s*#.*)*\s*?\n( *)- /)?.[1] ?? "  ";
  return `${before}${line}\n${indent}- ${item}${after}`;
}
