// Reads what the timeline shows. The number of requests does not grow with the number of jobs.
import { get } from "./api.js";
import { allHosts } from "./cluster.js";
import { firstPages, keptFor, patiently } from "./lists.js";
import { readPlan } from "./plan.js";
import { jobsByHost, planByHost, plannedStarts, reservationsByHost } from "./schedule.js";
import { count, LIVE, WAITING } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

/** How far each range looks back, in hours. It looks ahead half as far. @type {Record<string, number>} */
export const RANGE_HOURS = { hour: 1, "6 hours": 6, day: 24, week: 168 };
const KEPT_MS = 15000,
  CHANGES_KEPT_MS = 60000, // the server looks at the hosts once per minute
  CHANGES_AT_ONCE = 4;
const FIELDS = (
  "id name user state explanation hosts attempts array_id array_index indices " +
  "start_time end_time estimated_start_time time_limit_s suspended_ms tasks"
).split(" ");

export const readSchedule = keptFor(KEPT_MS, async (/** @type {string} */ range) => {
  const hours = RANGE_HOURS[range];
  const [hosts, { reservations }, plan, running, waiting, ended] = await Promise.all([
    patiently(allHosts),
    patiently(() => get("reservations")),
    readPlan(),
    firstPages(`jobs?state=${LIVE.join()}`, FIELDS, 10),
    firstPages(`jobs?state=${WAITING.join()}`, FIELDS, 2),
    firstPages(`history?ended_since=${hours}h&order=desc`, FIELDS, 5),
  ]);
  const now = Date.now(),
    span = { from: now - hours * 3600e3, now, to: now + hours * 1800e3 };
  // A job that has changed its state between two reads is in both lists.
  const jobs = new Map(
    [...waiting.jobs, ...running.jobs, ...ended.jobs].map((job) => [job.id, job]),
  );
  const planned = plannedStarts([...jobs.values()], span),
    unplanned = waiting.jobs.length - planned.length;
  return {
    span,
    /** @type {Resource[]} */
    hosts,
    planned,
    jobs: jobsByHost([...jobs.values()], span),
    plan: planByHost(plan.starts, [...jobs.values()], span),
    reservationsOf: reservationsByHost(reservations, span),
    omissions: [
      running.more && `only the ${count(running.jobs.length, "oldest running job")}`,
      ended.more && `only the ${count(ended.jobs.length, "newest finished job")}`,
      waiting.more && `only the ${count(waiting.jobs.length, "oldest waiting job")}`,
      plan.more && `the hosts of only ${count(plan.starts.length, "planned start")}`,
      plan.problem && `no planned starts on hosts (${plan.problem})`,
    ].filter(Boolean),
    unplanned,
  };
});

/** @type {Map<string, { time: number, changes: Resource[] }>} */
const recorded = new Map();
/** @type {string[]} */
let unread = [];
let reading = 0;

/** The recorded changes of a host, or undefined until `readChanges` has them. @param {string} host */
export const changesOf = (host) => recorded.get(host)?.changes;

/**
 * Reads the changes of the hosts in view, instead of those that an earlier call has left unread.
 * @param {string[]} hosts @param {(host: string, error?: Error) => void} done
 */
export function readChanges(hosts, done) {
  unread = hosts.filter((host) => Date.now() - (recorded.get(host)?.time ?? 0) > CHANGES_KEPT_MS);
  const readAll = async () => {
    reading++;
    for (let host; (host = unread.shift());) {
      const entry = { time: Date.now(), changes: changesOf(host) ?? [] };
      recorded.set(host, entry);
      try {
        entry.changes = (await get(`hosts/${encodeURIComponent(host)}/changes`)).changes;
        done(host);
      } catch (error) {
        entry.time = 0;
        unread = [];
        done(host, /** @type {Error} */ (error));
      }
    }
    reading--;
  };
  while (reading < CHANGES_AT_ONCE && unread.length > 0) readAll();
}
