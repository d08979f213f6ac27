// Table.CSV in sim/report/tables.go has the same patterns.
const plainNumber = /^[-+]?(\d+\.?\d*(e[-+]?\d+)?|Inf)$/;
const control = /\p{Cc}/gu;
const formulaStart = /(^|;)([ "]*[-+=@])/g;

/** Encodes a cell. Text that a spreadsheet would take for a formula gets a leading apostrophe. */
export function csvField(cell: string) {
  const text = plainNumber.test(cell) ? cell : cell.replace(control, " ").replace(formulaStart, "$1'$2");
  return /[",]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
