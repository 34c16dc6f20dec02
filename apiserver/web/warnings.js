// The effects of a change that a user may not expect, read from the cluster when a dialog asks.
// Each function returns a warning, or "". A dialog stays open if the text has changed, so a text
// has no figure that changes all the time.
import { ask, get } from "./api.js";
import { totalsOf } from "./job_usage.js";
import { firstPages } from "./lists.js";
import { count, kindOf, LIVE, span, WAITING } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

const IDS_AT_ONCE = 500,
  PAGES = 10,
  MAX_NAMED = 5;

/** @param {number[]} ids */
export async function requeueWarning(ids) {
  const states = [];
  for (let at = 0; at < ids.length; at += IDS_AT_ONCE) {
    const batch = ids.slice(at, at + IDS_AT_ONCE);
    for (const job of (await get(`jobs?id=${batch}&limit=1000&fields=id,state`)).jobs)
      states.push(job.state);
  }
  return aboutRequeue(states, ids.length > 1);
}

/** @param {number} id */
export const arrayRequeueWarning = async (id) =>
  aboutRequeue(Object.keys((await get(`arrays/${id}`)).states), true);

/** @param {string[]} states @param {boolean} some Whether there are several jobs. */
function aboutRequeue(states, some) {
  const kinds = new Set(states.map(kindOf));
  return [
    kinds.has("running") && `${some ? "Running jobs lose their" : "The job loses its"} progress.`,
    kinds.has("done") &&
      `${some ? "Completed jobs run" : "The job has completed, and runs"} again.`,
  ]
    .filter(Boolean)
    .join(" ");
}

/** @param {string} filter Such as "array_id=7". @param {number | undefined} limitS */
export async function timeLimitWarning(filter, limitS) {
  if (!limitS) return "";
  const { jobs } = await get(`jobs?${filter}&state=${LIVE}&steps=none&limit=1000`);
  if (!jobs.some((/** @type {Resource} */ job) => totalsOf(job).wall >= limitS * 1000)) return "";
  const who = filter.startsWith("array") ? "tasks that have" : "the job, which has";
  return `This ends ${who} already run for more than ${span(limitS * 1000)}.`;
}

/** From a dry run of a job with the same resources. @param {Resource} job */
export async function fitWarning({ queue, nodes, cpus, memory_mb, gres }) {
  const body = { command: ["true"], queue, nodes, cpus, memory_mb, gres, wait_for_hosts: true },
    request = { method: "POST", body };
  const answer = await ask("/api/v1/submissions/dry-run", request).then(
    (reply) => reply.json(),
    () => null, // the change itself reports a refusal
  );
  const reason = answer?.obstacles.find(
    (/** @type {Resource} */ one) => one.why === "no_host",
  )?.reason;
  return reason ? `It would not start: ${reason}.` : "";
}

/** @param {string} name */
export async function drainWarning(name) {
  const host = await get(`hosts/${encodeURIComponent(name)}`);
  if (!host.drained) return "";
  const by = host.drained_by ? ` by ${host.drained_by}` : "",
    reason = host.drain_reason ? ` This replaces the reason "${host.drain_reason}".` : "";
  return `${name} is already drained${by}.${reason}`;
}

/** @param {string} name */
export async function reservationWarning(name) {
  const fields = ["id", "name", "state", "tasks", "reservation"],
    { jobs, more } = await firstPages(`jobs?state=${[...WAITING, ...LIVE]}`, fields, PAGES);
  /** @param {string} kind @param {string} effect */
  const about = (kind, effect) => {
    const own = jobs.filter((job) => job.reservation === name && kindOf(job.state) === kind),
      names = own.slice(0, MAX_NAMED).map((job) => `${job.name || "job"} ${job.id}`);
    if (own.length > MAX_NAMED) names.push("and more");
    return own.length > 0 && `${effect}: ${names.join(", ")}.`;
  };
  return [
    about("waiting", "These jobs wait for it, and will never start"),
    about("running", "These jobs run in it, and continue"),
    more && `Only the oldest ${count(jobs.length, "job")} were checked.`,
  ]
    .filter(Boolean)
    .join(" ");
}
