// The times of a repeating reservation, as in model/types/reservation.h.
/** @typedef {import("./parts.js").Resource} Resource */

const PERIOD_HOURS = { hourly: 1, daily: 24, weekly: 168, weekday: 24, weekend: 24 };

const HOUR = 3600e3;

/** "-1" or "2:30" in milliseconds. @param {string} text */
function duration(text) {
  const [hours, minutes = 0, seconds = 0] = text.split(":").map((part) => Math.abs(Number(part)));
  return (text.startsWith("-") ? -1 : 1) * (hours * HOUR + minutes * 60e3 + seconds * 1e3);
}

/** The offset from UTC at a time, by a POSIX rule. @param {string} rule @param {number} time */
function offsetAt(rule, time) {
  const [names, ...changes] = rule.split(",");
  const [standard, saving = standard + HOUR] = (
    names.replace(/<.*?>/g, " ").match(/[-+\d:]+/g) ?? ["0"]
  ).map((west) => -duration(west));
  if (!changes.length) return standard;
  const year = new Date(time).getUTCFullYear();
  const [from, to] = changes.map((change, index) => {
    const [date, clock = "2"] = change.slice(1).split("/");
    const [month, week, weekday] = date.split(".").map(Number);
    let day =
      1 + ((weekday + 7 - new Date(Date.UTC(year, month - 1)).getUTCDay()) % 7) + 7 * (week - 1);
    if (day > new Date(Date.UTC(year, month, 0)).getUTCDate()) day -= 7;
    return Date.UTC(year, month - 1, day) + duration(clock) - (index ? saving : standard);
  });
  return (from < to ? from <= time && time < to : from <= time || time < to) ? saving : standard;
}

/** Its current or next start and end. @param {Resource} reservation @param {number} now */
export function occurrenceOf({ start_time, end_time, repeat, utc_offset_s, time_zone }, now) {
  const period = (Reflect.get(PERIOD_HOURS, repeat) ?? 0) * HOUR;
  if (!period) return [start_time, end_time];
  const offset = (/** @type {number} */ time) =>
    time_zone && repeat !== "hourly" ? offsetAt(time_zone, time) : (utc_offset_s || 0) * 1000;
  const toUtc = (/** @type {number} */ local) => local - offset(local - offset(local));
  const [start, end] = [start_time, end_time].map(Date.parse).map((time) => time + offset(time));
  const skips = (/** @type {number} */ local) =>
    repeat === (new Date(local).getUTCDay() % 6 === 0 ? "weekday" : "weekend");
  let shift = Math.max(0, Math.floor((now + offset(now) - end) / period) + 1) * period;
  for (let days = 0; days < 7 && skips(start + shift); days++) shift += period;
  return [start, end].map((local) => new Date(toUtc(local + shift)).toISOString());
}
