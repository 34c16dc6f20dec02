// The sample sheet of an array, as submission/sheet/sheet_rows.cc stores it in the environment. Pure.
// Only a job's owner and administrators receive it.

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {{ columns: string[], rows: Map<number, string[]>, nameOf: (index: number) => string }} Sheet */

const ENTRY = "XCE_SHEET_ROWS=";
// The column that names a sample, best first. Otherwise it is the first column.
const NAMES = ["SAMPLE", "SAMPLE_NAME", "SAMPLE_ID", "SAMPLEID", "NAME", "ID"];

/** @type {{ entry: string, sheet: Sheet | null }} */
const last = { entry: "", sheet: null };

/** @param {Resource | null} job @returns {Sheet | null} */
export function sheetOf(job) {
  const entry = job?.env?.findLast((/** @type {string} */ one) => one.startsWith(ENTRY));
  if (!entry) return null;
  if (entry === last.entry) return last.sheet;
  const [[, ...columns], ...lines] = String(entry)
    .split("\x1e")
    .map((line) => line.split("\x1f"));
  const rows = new Map(lines.map(([index, ...cells]) => [Number(index), cells])),
    column = NAMES.map((name) => columns.indexOf(name)).find((at) => at >= 0) ?? 0;
  last.entry = entry;
  return (last.sheet = { columns, rows, nameOf: (index) => rows.get(index)?.[column] ?? "" });
}
