// The layout of one row of the timeline: lanes for its jobs, and labels that fit. Pure.
import { count } from "./words.js";

/** @typedef {import("./schedule.js").Period} Period */

export const LANE_PX = 16; // the height that a label needs
const MAX_LANES = 5,
  MIN_ROW_PX = 32,
  MIN_LETTERS = 3,
  SLACK_MS = 5000; // a planned start may slightly precede the time limit that it waits for

/** @param {Period} period */
const lengthOf = (period) => period.to - period.from;

/** Combines the periods that overlap, and names each result by their number. @param {Period[]} periods */
function combined(periods) {
  /** @type {(Period & { jobs: number })[]} */
  const groups = [];
  for (const { kind, from, to } of periods.toSorted((a, b) => a.from - b.from)) {
    const last = groups.at(-1);
    if (!last || last.to + SLACK_MS < from)
      groups.push({ kind, from, to, jobs: 1, name: "", text: "select the row to list them" });
    else
      Object.assign(last, {
        kind: kind === last.kind ? kind : "mixed",
        to: Math.max(to, last.to),
        jobs: last.jobs + 1,
      });
  }
  return groups.map((one) => ({ ...one, name: count(one.jobs, "more job"), tag: `+${one.jobs}` }));
}

/**
 * Puts jobs into lanes in which they follow each other. Where there are too many at once, the
 * shorter ones are counted in one more lane.
 * @param {Period[]} periods @returns {Period[][]}
 */
export function inLanes(periods) {
  /** @type {Period[][]} */
  const lanes = [];
  const rest = [];
  /** @param {Period[]} lane */
  const lastOf = (lane) => lane[lane.length - 1];
  for (const period of periods.toSorted((a, b) => a.from - b.from)) {
    const free = lanes.find((lane) => lastOf(lane).to <= period.from + SLACK_MS);
    if (free) free.push(period);
    else if (lanes.length < MAX_LANES) lanes.push([period]);
    else {
      const lane = lanes.reduce((a, b) => (lengthOf(lastOf(b)) < lengthOf(lastOf(a)) ? b : a)),
        isLonger = lengthOf(period) > lengthOf(lastOf(lane));
      rest.push(isLonger ? lane.splice(-1, 1, period)[0] : period);
    }
  }
  return rest.length > 0 ? [...lanes, combined(rest)] : lanes;
}

/** The height of a row, with its border and margins. @param {Period[][]} lanes */
export const heightOf = (lanes) => Math.max(MIN_ROW_PX, lanes.length * LANE_PX + 5);

/**
 * The longest form of a period's label that fits, or "". A job's ID is shown whole or not at all.
 * @param {Period} period @param {(text: string) => boolean} fits
 */
export function labelOf(period, fits) {
  const { name, tag = "" } = period,
    whole = period.kind === "outage" ? period.text : name;
  if (tag && period.job === undefined) return [whole, tag].find(fits) ?? "";
  const letters = [...(tag ? whole.slice(0, -tag.length - 1) : whole)];
  // The marks keep a name's writing direction from affecting the ID after it.
  const form = (/** @type {number} */ n) => {
    const text = letters.slice(0, n).join("") + (n < letters.length ? "…" : "");
    return tag ? `\u2068${text}\u2069 ${tag}` : text;
  };
  if (fits(form(letters.length))) return form(letters.length);
  let most = MIN_LETTERS - 1;
  while (most + 1 < letters.length && fits(form(most + 1))) most++;
  return most >= MIN_LETTERS ? form(most) : fits(tag) ? tag : "";
}
