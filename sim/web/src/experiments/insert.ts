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
  if (value.startsWith("[")) return `${before}${field}: [${item}${/^\[\s*\]/.test(value) ? "" : ", "}${value.slice(1)}${after}`;
  if (value.startsWith("{")) return `${before}${field}:\n  - ${item}\n  - ${value}${after}`;
  const indent = after.match(/^(?:\s*#.*)*\s*?\n( *)- /)?.[1] ?? "  ";
  return `${before}${line}\n${indent}- ${item}${after}`;
}
