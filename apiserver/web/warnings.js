// The effects of a change that a user may not expect, read from the cluster when a dialog asks.
// Each function returns a warning, or "". A dialog stays open if the text has changed, so a text
// has no figure that changes all the time.
import { ask, get } from "./api.js";
import { firstPages } from "./lists.js";
import { count, kindOf, LIVE, WAITING } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {{ index: number }} Seen The revision that a warning describes, for `seen_index`. */

/** Until a warning has been read, a change fails if it would need one. @returns {Seen} */
export const nothingSeen = () => ({ index: 1 });

const PAGES = 10,
  MAX_NAMED = 5;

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

/** @param {string} name @param {Seen} seen */
export async function drainWarning(name, seen) {
  const host = await get(`hosts/${encodeURIComponent(name)}`);
  seen.index = host.modify_index;
  if (!host.drained) return "";
  const by = host.drained_by ? ` by ${host.drained_by}` : "",
    reason = host.drain_reason ? ` This replaces the reason "${host.drain_reason}".` : "";
  return `${name} is already drained${by}.${reason}`;
}

/** @param {string} name @param {Seen} seen */
export async function reservationWarning(name, seen) {
  const fields = ["id", "name", "state", "tasks", "reservation"],
    query = `jobs?state=${[...WAITING, ...LIVE]}`,
    { jobs, more, revision } = await firstPages(query, fields, PAGES, true);
  seen.index = revision;
  /** @param {string} kind @param {string} effect */
  const about = (kind, effect) => {
    const own = jobs.filter((job) => job.reservation === name && kindOf(job.state) === kind),
      names = own.slice(0, MAX_NAMED).map((job) => `${job.name || "job"} ${job.id}`);
    if (own.length > MAX_NAMED) names.push("and more");
    return own.length > 0 && `${effect}: ${names.join(", ")}.`;
  };
  return [
    about("waiting", "These jobs wait for it, and will be held"),
    about("running", "These jobs run in it, and continue"),
    more && `Only the oldest ${count(jobs.length, "job")} were checked.`,
  ]
    .filter(Boolean)
    .join(" ");
}
