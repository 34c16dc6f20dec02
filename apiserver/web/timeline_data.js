// Reads what the timeline shows. The number of requests does not grow with the number of jobs: if
// the running jobs fill more than one page, they are read only for the hosts in view.
import { get } from "./api.js";
import { allHosts } from "./cluster.js";
import { firstPages, keptFor, patiently } from "./lists.js";
import { readPlan } from "./plan.js";
import { jobsByHost, planByHost, plannedStarts, reservationsByHost } from "./schedule.js";
import { count, LIVE, WAITING } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {import("./schedule.js").Period} Period */

/** How far each range looks back, in hours. It looks ahead half as far. @type {Record<string, number>} */
export const RANGE_HOURS = { hour: 1, "6 hours": 6, day: 24, week: 168 };
const KEPT_MS = 15000,
  HISTORY_KEPT_MS = 60000,
  HOSTS_AT_ONCE = 4;
const FIELDS = (
  "id name user state explanation hosts attempts array_id array_index indices " +
  "start_time end_time estimated_start_time time_limit_s suspended_ms tasks"
).split(" ");

/** @param {string} filter */
const readRunning = (filter) => firstPages(`jobs?state=${LIVE.join()}${filter}`, FIELDS, 1);

export const readSchedule = keptFor(KEPT_MS, async (/** @type {string} */ range) => {
  const hours = RANGE_HOURS[range];
  const [hosts, { reservations }, plan, running, waiting, ended] = await Promise.all([
    patiently(allHosts),
    patiently(() => get("reservations")),
    readPlan(),
    readRunning(""),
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
    plannedIds = new Set(planned.map((period) => period.job)),
    unplanned = waiting.jobs
      .filter((job) => !plannedIds.has(job.id))
      .reduce((sum, job) => sum + (job.tasks || 1), 0);
  return {
    span,
    /** @type {Resource[]} */
    hosts,
    planned,
    jobs: jobsByHost([...jobs.values()], span),
    /** The hosts whose running jobs have not been read. @type {Set<string>} */
    incomplete: new Set(running.more ? hosts.map((/** @type {Resource} */ host) => host.name) : []),
    plan: planByHost(plan.starts, [...jobs.values()], span),
    reservationsOf: reservationsByHost(reservations, span),
    omissions: [
      ended.more && `only the ${count(ended.jobs.length, "newest finished job")}`,
      waiting.more && `only the ${count(waiting.jobs.length, "oldest waiting job")}`,
      plan.more && `the hosts of only ${count(plan.starts.length, "planned start")}`,
      plan.problem && `no planned starts on hosts (${plan.problem})`,
    ].filter(Boolean),
    unplanned,
  };
});

/** @typedef {Awaited<ReturnType<typeof readSchedule>>} Schedule */

/** @type {Map<string, { time: number, periods: Resource[] }>} */
const recorded = new Map();
/** @type {(() => Promise<void>)[]} */
let unread = [];
let reading = 0;

/** The recorded periods of a host, or undefined until `readHosts` has them. @param {string} host */
export const historyOf = (host) => recorded.get(host)?.periods;

/** Returns whether it has read an outage. @param {string} host */
async function readHistory(host) {
  if (Date.now() - (recorded.get(host)?.time ?? 0) <= HISTORY_KEPT_MS) return false;
  const entry = { time: Date.now(), periods: historyOf(host) ?? [] },
    since = `${RANGE_HOURS.week / 24 + 1}d`;
  recorded.set(host, entry);
  try {
    entry.periods = (await get(`hosts/${encodeURIComponent(host)}/history?since=${since}`)).periods;
  } catch (error) {
    entry.time = 0;
    throw error;
  }
  return entry.periods.some((period) => period.condition !== "up");
}

/** Replaces a host's running jobs. @param {Schedule} schedule @param {string} host @param {Period[]} periods */
function setRunning(schedule, host, periods) {
  const jobs = new Set(periods.map((period) => period.job));
  const others = (schedule.jobs.get(host) ?? []).filter(
    (period) => period.kind !== "running" && !jobs.has(period.job),
  );
  schedule.jobs.set(host, [...others, ...periods]);
}

/**
 * Keeps a host's running jobs until they are read again, so that its row does not flicker.
 * @param {Schedule} from @param {Schedule} to @param {string} host
 */
export function keepRunning(from, to, host) {
  if (!to.incomplete.has(host)) return;
  const known = to.jobs.get(host) ?? [],
    jobs = new Set(known.map((period) => period.job));
  const kept = (from.jobs.get(host) ?? []).filter(
    (period) => period.kind === "running" && !jobs.has(period.job),
  );
  to.jobs.set(host, [...known, ...kept]);
}

/** Returns whether it has changed the schedule. @param {Schedule} schedule @param {string} host */
async function readJobs(schedule, host) {
  if (!schedule.incomplete.delete(host)) return false;
  try {
    const { jobs, more } = await readRunning(`&host=${encodeURIComponent(host)}`);
    setRunning(schedule, host, jobsByHost(jobs, schedule.span).get(host) ?? []);
    if (more) schedule.omissions.push(`only ${count(jobs.length, "running job")} on ${host}`);
  } catch (error) {
    schedule.incomplete.add(host);
    throw error;
  }
  return true;
}

/**
 * Reads the history and the missing jobs of the hosts in view, instead of those that an earlier
 * call has left unread.
 * @param {Schedule} schedule @param {string[]} hosts
 * @param {(host: string, changed: boolean, error?: Error) => void} done
 */
export function readHosts(schedule, hosts, done) {
  unread = hosts.map((host) => async () => {
    const reads = await Promise.allSettled([readHistory(host), readJobs(schedule, host)]),
      failed = reads.find((read) => read.status === "rejected");
    if (failed) unread = [];
    const changed = reads.some((read) => read.status === "rejected" || read.value);
    done(host, changed, failed?.reason);
  });
  const readAll = async () => {
    reading++;
    for (let read; (read = unread.shift());) await read();
    reading--;
  };
  while (reading < HOSTS_AT_ONCE && unread.length > 0) readAll();
}
