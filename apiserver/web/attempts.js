// The timeline of a job, and the table of its attempts.
import { make } from "./dom.js";
import { badge, dateTime, table } from "./parts.js";
import { kindOf, span } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {{ kind: string, words: string, from: number, to: number }} Period */

/** @param {string | null} time */
const at = (time) => (time ? Date.parse(time) : 0);

/** The attempts that started, oldest first. @param {Resource} job @returns {Resource[]} */
const startedAttempts = (job) =>
  (job.attempts?.length ? job.attempts : [{ ...job, number: job.attempt }]).filter(
    (/** @type {Resource} */ one) => one.start_time,
  );

/** @param {Resource} job @param {number} now @returns {Period[]} */
function periodsOf(job, now) {
  const attempts = startedAttempts(job),
    ended = at(job.end_time);
  /** @type {Period[]} */
  const periods = [];
  let time = at(job.submit_time);
  /** @param {string} kind @param {string} words @param {number} to */
  const waitUntil = (kind, words, to) => {
    if (to - time >= 1000) periods.push({ kind, words, from: time, to });
    time = Math.max(time, to);
  };
  // A return to the queue resets the time at which the job became eligible.
  const returned = job.attempt > 1 || (attempts.length > 0 && !job.start_time);
  if (!returned && at(job.eligible_time) <= now)
    waitUntil(
      "blocked",
      "not eligible",
      Math.min(at(job.eligible_time), at(job.start_time) || ended || now),
    );
  for (const one of attempts) {
    waitUntil("waiting", "pending", at(one.start_time));
    const outcome = one.end_time ? one.state.toLowerCase() : "running",
      explained = one.end_time && (one !== attempts.at(-1) || !ended) && one.explanation,
      cause = explained ? `: ${one.explanation}` : "";
    time = at(one.end_time) || now;
    periods.push({
      kind: one.end_time ? kindOf(one.state).replace("waiting", "failed") : "running",
      words: attempts.length > 1 ? `attempt ${one.number} ${outcome}${cause}` : outcome + cause,
      from: at(one.start_time),
      to: time,
    });
  }
  waitUntil("waiting", "pending", ended || now);
  const running = kindOf(job.state) === "running" && job.start_time;
  const allowedMs = job.time_limit_s * 1000 + (job.suspended_ms || 0);
  if (running && job.time_limit_s && !job.suspend_time)
    waitUntil("ahead", "until the time limit", at(job.start_time) + allowedMs);
  if (job.state === "PENDING")
    waitUntil("ahead", "until the estimated start", at(job.estimated_start_time));
  return periods;
}

/** Widths grow with the square root of the duration, so that short periods stay visible. @param {Resource} job */
export function timeline(job) {
  const now = Date.now();
  /** @param {number} ms */
  const clock = (ms) =>
    new Date(ms).toLocaleString([], {
      dateStyle: Math.abs(now - ms) < 43200000 ? undefined : "medium",
      timeStyle: "short",
    });
  return make(
    "ol",
    { class: "life", "aria-label": "Timeline" },
    periodsOf(job, now).map(({ kind, words, from, to }) =>
      make(
        "li",
        { class: kind, style: { flexGrow: Math.sqrt(Math.max(1000, to - from)) } },
        make("b", {}, span(to - from)),
        make("span", {}, words),
        make("small", {}, `from ${clock(from)}`),
      ),
    ),
  );
}

/** @param {Resource} job */
export function attemptTable(job) {
  if (job.attempt <= 1 && kindOf(job.state) !== "waiting") return null;
  const rows = startedAttempts(job).map((one) => [
    one.number,
    badge(one.state),
    one.explanation,
    String(one.hosts),
    dateTime(one.start_time),
    span((at(one.end_time) || Date.now()) - at(one.start_time)),
  ]);
  return [
    table("Attempts", ["Attempt", "Outcome", "Cause", "Hosts", "Started", "Duration"], rows),
    job.lost_time_ms > 0 &&
      make(
        "p",
        { id: "lost-time" },
        `Time lost to restarts: ${span(job.lost_time_ms)}. Overall, ${Math.round(100 * job.useful_share)}% of the time was spent on useful work.`,
      ),
  ];
}
