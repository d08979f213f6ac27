/**
 * Adds an item to the top-level list `field` of a scenario, as its first one, and creates that list if necessary. The text
 * may be any YAML, so a result that is not valid is left to the parser.
 */
export function insert(text: string, field: string, item: string): string {
  const found = new RegExp(`^${field} *:`, "m").exec(text);
  if (!found) return `${text.trimEnd()}\n${field}:\n  - ${item}\n`;
  const head = text.slice(0, found.index + found[0].length);
  const rest = text.slice(head.length);
  // The value may begin on a later line, after comments.
  const gap = rest.match(/^(?:\s|#.*)*/)![0];
  const body = rest.slice(gap.length);
  const indent = gap.match(/\n( *)$/)?.[1];
  if (body.startsWith("[")) return `${head}${gap}[${item}${/^\[\s*\]/.test(body) ? "" : ", "}${body.slice(1)}`;
  const isList = /^-\s/.test(body);
  // A single item, with or without braces, becomes the second of a list.
  if (body.startsWith("{") || (indent && body && !isList)) {
    const dash = `\n${indent || "  "}- `;
    const indented = body.replace(/^.*(?:\n(?:[ #].*)?)*/, (lines) => lines.replaceAll("\n ", "\n   "));
    return `${head}${gap.trimEnd()}${dash}${item}${dash}${indented}`;
  }
  return head + rest.replace(/^.*/, (line) => `${line}\n${isList ? (indent ?? "") : "  "}- ${item}`);
}
