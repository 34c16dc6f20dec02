// Building blocks that several pages use.
import { byId, make, show } from "./dom.js";
import { kindOf } from "./words.js";

/** @typedef {any} View A Preact element, text, a list of them, or a falsy value for nothing. */
/** @typedef {Record<string, any>} Resource An object of the REST API; /openapi.json has its schema. */

/** @param {string} id @param {...View} views */
export const showIn = (id, ...views) => show(byId(id), ...views);

/** @param {string} state @returns {View} */
export const badge = (state) =>
  make("span", { class: `state ${kindOf(state)}` }, state.toLowerCase());

/** @param {string} name @returns {string} */
export const hostAddress = (name) => `?view=host&host=${encodeURIComponent(name)}`;

/** @param {string[]} names @returns {View} */
export function hostLinks(names) {
  const shown = names.slice(0, 12);
  return [
    shown.map((name, i) => [i > 0 && ", ", make("a", { href: hostAddress(name) }, name)]),
    names.length > shown.length && ` and ${names.length - shown.length} more`,
  ];
}

/** @param {Resource} job @returns {View} */
export const jobLink = (job) =>
  make("a", { href: `?job=${job.id}` }, make("bdi", {}, job.name || "job"), ` ${job.id}`);

/** @param {string | null} time @returns {string} */
export const dateTime = (time) =>
  time ? new Date(time).toLocaleString([], { dateStyle: "medium", timeStyle: "medium" }) : "–";

/** A bar that is filled to the given fraction. @param {number} fraction @returns {View} */
export const level = (fraction) =>
  make("span", { class: "level", style: { "--use": Math.min(1, fraction || 0) } });

/** Links to the pages of a job's tags; null if it has none. @param {Resource} job @returns {View} */
export function tagLinks({ tags, user }) {
  const links = Object.entries(tags ?? {}).map(([key, value]) => {
    const tag = value ? `${key}=${value}` : key;
    return [make("a", { href: `?${new URLSearchParams({ view: "tag", tag, user })}` }, tag), " "];
  });
  return links.length > 0 ? links : null;
}

/** A list of names and values, without the empty ones. @param {[string, View][]} rows @returns {View} */
export const facts = (rows) =>
  make(
    "dl",
    { class: "facts" },
    rows
      .filter(([, value]) => value || value === 0)
      .map(([name, value]) => [make("dt", {}, name), make("dd", {}, value)]),
  );

/** @typedef {string | { name: string, view: View, sort: string | null }} Heading */

const MAX_PHONE_COLUMNS = 3;

/**
 * A table under a heading. Without rows it shows the text `empty`, or nothing if there is none.
 * On a phone, each row of a wide table is a card of the cells that have a value, with their names.
 * @param {string} title @param {Heading[]} columns @param {View[][]} rows @param {string} [empty]
 * @returns {View}
 */
export function table(title, columns, rows, empty) {
  if (rows.length === 0 && !empty) return null;
  const headings = columns.map((one) =>
    typeof one === "string" ? { name: one, view: one, sort: null } : one,
  );
  const head = make(
    "tr",
    {},
    headings.map(({ view, sort }) => make("th", { scope: "col", "aria-sort": sort }, view)),
  );
  const body = rows.map((row) =>
    make(
      "tr",
      {},
      row.map((cell, i) =>
        make("td", { "data-name": cell === "–" ? null : headings[i].name }, cell),
      ),
    ),
  );
  const look = { class: columns.length > MAX_PHONE_COLUMNS ? "cards" : null };
  return make(
    "div",
    { key: title, id: title.toLowerCase().replace(/\W+/g, "-") + "-table" },
    make("h3", {}, title),
    rows.length === 0
      ? make("p", { class: "empty" }, empty)
      : make(
          "div",
          { class: "scrolls", tabindex: 0, role: "group", "aria-label": title },
          make("table", look, make("thead", {}, head), make("tbody", {}, body)),
        ),
  );
}

/** Quotes the words of a command so that a shell would read them back. @param {string[]} words */
export const commandLine = (words) =>
  words
    .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`))
    .join(" ");

/** The API returns a script only to its owner and to administrators. @param {Resource | null} job @returns {View} */
export const scriptOf = (job) =>
  job?.script &&
  make(
    "details",
    { id: "script", key: `script ${job.id}` },
    make(
      "summary",
      {},
      "Script",
      job.args?.length > 0 && `, with the arguments ${commandLine(job.args)}`,
    ),
    make("pre", { tabindex: 0, role: "group", "aria-label": "Script" }, job.script),
  );
