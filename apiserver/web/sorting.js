// Tables that a click on a heading sorts. The order is in the address, such as "order=memory",
// or "order=-memory" for the reverse.
import { make } from "./dom.js";
import { inNetworkOrder } from "./racks.js";
import { table } from "./parts.js";

/** @typedef {import("./parts.js").View} View */
/**
 * A column with a `key` can be sorted by it: numbers from the largest, and text from A.
 * @template T
 * @typedef {{ name: string, cell: (row: T) => View, key?: (row: T) => number | string }} Column
 */

const MAX_ROWS = 200;

/** Sets or removes a parameter of the address. @param {string} name @param {string} value */
export function remember(name, value) {
  const address = new URLSearchParams(location.search);
  if (value) address.set(name, value);
  else address.delete(name);
  history.replaceState(null, "", `?${address}`);
}

/** @param {number | string} a @param {number | string} b */
const compare = (a, b) => (typeof a === "number" ? Number(b) - a : inNetworkOrder(a, String(b)));

/**
 * Returns a table of the first rows in the chosen order, or else in the given one, and their number.
 * @template T @param {string} title @param {Column<T>[]} columns @param {T[]} rows
 * @param {() => void} redraw @returns {[View, number]}
 */
export function sortedTable(title, columns, rows, redraw) {
  const order = new URLSearchParams(location.search).get("order") ?? "",
    reversed = order.startsWith("-"),
    chosen = columns.find(({ name }) => name.toLowerCase() === order.replace(/^-/, "")),
    key = rows.length > 0 && chosen?.key;
  const sorted = key
    ? rows
        .map((row) => ({ row, value: key(row) }))
        .sort((a, b) => compare(a.value, b.value) * (reversed ? -1 : 1))
        .map(({ row }) => row)
    : rows;
  const falls = key && (typeof key(rows[0]) === "number") !== reversed;
  const headings = columns.map((column) => {
    const { name } = column;
    const onclick = () => {
      remember("order", (column === chosen && !reversed ? "-" : "") + name.toLowerCase());
      redraw();
    };
    const sort = key && column === chosen ? (falls ? "descending" : "ascending") : null;
    return column.key
      ? { name, sort, view: make("button", { type: "button", onclick }, name) }
      : name;
  });
  const cells = sorted.slice(0, MAX_ROWS).map((row) => columns.map(({ cell }) => cell(row)));
  return [table(title, headings, cells), cells.length];
}
