// The times of a repeating reservation, as in model/types/reservation.h.
/** @typedef {import("./parts.js").Resource} Resource */

const PERIOD_HOURS = { hourly: 1, daily: 24, weekly: 168, weekday: 24, weekend: 24 };

/** Its current or next start and end. @param {Resource} reservation @param {number} now */
export function occurrenceOf({ start_time, end_time, repeat, utc_offset_s }, now) {
  const period = (Reflect.get(PERIOD_HOURS, repeat) ?? 0) * 3600e3;
  if (!period) return [start_time, end_time];
  const [start, end] = [start_time, end_time].map(Date.parse);
  const skips = (/** @type {number} */ time) => {
    const day = new Date(time + (utc_offset_s || 0) * 1000).getUTCDay();
    return repeat === (day % 6 === 0 ? "weekday" : "weekend");
  };
  let shift = Math.max(0, Math.floor((now - end) / period) + 1) * period;
  for (let days = 0; days < 7 && skips(start + shift); days++) shift += period;
  return [start, end].map((time) => new Date(time + shift).toISOString());
}
