// The banner about maintenance that is under way or near.
import { get } from "./api.js";
import { make } from "./dom.js";
import { keptFor } from "./lists.js";
import { occurrenceOf } from "./occurrence.js";
import { hostLinks, showIn } from "./parts.js";
import { span } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

const AHEAD_MS = 7 * 86400e3,
  KEPT_MS = 10000,
  MAX_SHOWN = 3;

/** @type {(key?: void) => Promise<{ reservations: Resource[] }>} */
const readReservations = keptFor(KEPT_MS, () => get("reservations"));

/** @param {number} time */
const dayAndTime = (time) =>
  new Date(time).toLocaleString([], { dateStyle: "medium", timeStyle: "short" });

/** @param {{ one: Resource, from: number, to: number }} window @param {number} now */
const notice = ({ one, from, to }, now) =>
  make(
    "li",
    { key: one.name },
    make("b", {}, one.maintenance ? "Maintenance" : "Reservation"),
    " of ",
    one.all_hosts ? "all hosts" : hostLinks(one.hosts),
    from > now ? ` begins in ${span(from - now)}: from ${dayAndTime(from)}` : " is under way",
    to < Infinity ? ` until ${dayAndTime(to)} ` : ", with no planned end ",
    make("small", {}, `(${one.name}${one.comment ? `: ${one.comment}` : ""})`),
  );

/** A reservation of the whole cluster stops other jobs as maintenance does, so it is shown too. */
export async function showMaintenance() {
  const { reservations } = await readReservations(),
    now = Date.now();
  const windows = reservations
    .filter((one) => one.maintenance || (one.all_hosts && !one.cpus))
    .map((one) => {
      const [from, to] = occurrenceOf(one, now);
      return { one, from: Date.parse(from) || now, to: Date.parse(to) || Infinity };
    })
    .filter(({ from, to }) => to > now && from < now + AHEAD_MS)
    .sort((a, b) => a.from - b.from);
  const more = windows.length - MAX_SHOWN;
  showIn(
    "maintenance",
    windows.slice(0, MAX_SHOWN).map((window) => notice(window, now)),
    more > 0 && make("li", {}, make("a", { href: "?view=usage" }, `and ${more} more`)),
  );
}
