// Turns jobs, reservations and outages into periods on hosts, for the timeline. Pure.
import { statusHistory } from "./host_status.js";
import { occurrenceOf } from "./occurrence.js";
import { count, indicesOf, kindOf } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {{ from: number, now: number, to: number }} Span Times in ms since the epoch. */
/**
 * @typedef {object} Period
 * @property {string} kind A job's kind of state, "private", "reserved" or "outage".
 * @property {string} name
 * @property {string} text Its state or reason.
 * @property {number} from
 * @property {number} to Infinity if it has no known end.
 * @property {number} [job]
 * @property {string} [tag] The shortest label: the ID with which a job's name ends.
 */

const MAX_NAMES = 100000; // per list of hosts

/** Expands a list such as "n[01-03,7],gpu1". @param {string} folded @returns {string[]} */
export function expandHosts(folded) {
  /** @type {string[]} */
  const names = [];
  /** @param {string} done @param {string} rest */
  const expand = (done, rest) => {
    const [, before, ranges, after] = /^([^[]*)\[([^\]]*)\](.*)$/.exec(rest) ?? [];
    if (ranges === undefined) names.push(done + rest);
    for (const range of ranges?.split(",") ?? []) {
      const [first, last = first] = range.split("-");
      for (let n = Number(first); n <= Number(last) && names.length < MAX_NAMES; n++)
        expand(done + before + String(n).padStart(first.length, "0"), after);
    }
  };
  for (const name of folded.match(/(?:\[[^\]]*\]|[^,])+/g) ?? []) expand("", name);
  return names;
}

/** @param {Period} period @param {Span} span */
const overlaps = (period, span) => period.from <= span.to && period.to >= span.from;

/** @param {Resource} job */
function nameOf(job) {
  const tag = job.array_id ? `${job.array_id}[${job.indices || job.array_index}]` : `${job.id}`;
  return { name: `${job.name || "job"} ${tag}`, tag };
}

/** @param {Resource} job @param {number} id One of the tasks that the row stands for. */
function taskNameOf(job, id) {
  let task = job.id;
  for (const index of indicesOf(job))
    if (task++ === id) return nameOf({ ...job, indices: "", array_index: index });
  return nameOf(job);
}

/** @param {Resource} job @param {number} start */
const limitOf = (job, start) =>
  job.time_limit_s ? start + job.time_limit_s * 1000 + (job.suspended_ms || 0) : Infinity;

/** @param {Map<string, Period[]>} byHost @param {string[]} hosts @param {Period} period */
function addTo(byHost, hosts, period) {
  for (const host of hosts) {
    if (!byHost.has(host)) byHost.set(host, []);
    byHost.get(host)?.push(period);
  }
}

/** @param {Resource[]} jobs @param {Span} span @returns {Map<string, Period[]>} */
export function jobsByHost(jobs, span) {
  const byHost = new Map();
  for (const job of jobs)
    for (const attempt of job.attempts?.length ? job.attempts : [job]) {
      if (!attempt.start_time) continue;
      const from = Date.parse(attempt.start_time),
        ended = Date.parse(attempt.end_time);
      const period = {
        kind: ended ? kindOf(attempt.state).replace("waiting", "failed") : "running",
        ...nameOf(job),
        text: [job.user, attempt.state.toLowerCase(), attempt.explanation]
          .filter(Boolean)
          .join(", "),
        from,
        to: ended || Math.max(span.now, limitOf(job, from)),
        job: job.id,
      };
      if (overlaps(period, span))
        addTo(byHost, attempt === job ? job.hosts : expandHosts(attempt.hosts), period);
    }
  return byHost;
}

/**
 * Stands in for the running jobs that the user may not see, so that their host does not look idle.
 * @param {Resource} host @param {Period[]} seen @param {Span} span @returns {Period[]}
 */
export function privateJobsOf(host, seen, span) {
  const jobs = host.running_jobs - seen.filter((one) => one.kind === "running").length,
    name = count(jobs, "private job");
  return jobs > 0
    ? [{ kind: "private", name, text: "running now", from: span.now, to: Infinity }]
    : [];
}

/**
 * The planned starts on each host. The plan is a few seconds old, so a job that no longer waits is
 * left out. A job that is not among `jobs` is shown by its ID.
 * @param {import("./plan.js").Start[]} starts @param {Resource[]} jobs @param {Span} span
 * @returns {Map<string, Period[]>}
 */
export function planByHost(starts, jobs, span) {
  const byHost = new Map(),
    byId = new Map(jobs.map((job) => [job.id, job])),
    arrays = jobs.filter((job) => job.tasks > 1);
  for (const { job_id: id, start_time, end_time, hosts } of starts) {
    const job = byId.get(id) ?? arrays.find((one) => id > one.id && id < one.id + one.tasks);
    const period = {
      kind: "waiting",
      ...(job ? taskNameOf(job, id) : nameOf({ id })),
      text: [job?.user, "planned", job?.explanation].filter(Boolean).join(", "),
      from: Math.max(span.now, Date.parse(start_time)),
      to: Date.parse(end_time),
      job: id,
    };
    if ((!job || job.state === "PENDING") && overlaps(period, span)) addTo(byHost, hosts, period);
  }
  return byHost;
}

/** The waiting jobs that may start within the span. @param {Resource[]} jobs @param {Span} span @returns {Period[]} */
export const plannedStarts = (jobs, span) =>
  jobs
    .filter((job) => job.state === "PENDING" && job.estimated_start_time)
    .map((job) => {
      const from = Math.max(span.now, Date.parse(job.estimated_start_time)),
        text = [job.user, job.explanation].filter(Boolean).join(", ");
      return {
        kind: "waiting",
        ...nameOf(job),
        text,
        from,
        to: limitOf(job, from),
        job: job.id,
      };
    })
    .filter((period) => overlaps(period, span));

/**
 * Returns a function that gives the occurrences of a host's reservations.
 * @param {Resource[]} reservations @param {Span} span @returns {(host: string) => Period[]}
 */
export function reservationsByHost(reservations, span) {
  const all = reservations.map((one) => {
    /** @type {Period[]} */
    const periods = [];
    const owners = [one.users, one.accounts, one.queues].flat().filter(Boolean).join(", "),
      use = one.maintenance ? "maintenance" : one.cpus ? `${one.cpus} CPUs reserved` : "reserved",
      text = `${use}${owners && ` for ${owners}`}${one.comment ? `: ${one.comment}` : ""}`;
    for (let time = span.from; time < span.to;) {
      const [from, to] = occurrenceOf(one, time).map((end) => (end ? Date.parse(end) : Infinity));
      if (to <= time || from > span.to) break;
      periods.push({ kind: "reserved", name: one.name, text, from, to });
      time = to;
    }
    return { periods, hosts: one.all_hosts ? null : new Set(expandHosts(String(one.hosts))) };
  });
  return (host) => all.flatMap(({ periods, hosts }) => (!hosts || hosts.has(host) ? periods : []));
}

/**
 * The times in which a host was out of service.
 * @param {Resource} host @param {Resource[]} history Its recorded periods, oldest first.
 * @param {Span} span @returns {Period[]}
 */
export function outagesOf(host, history, span) {
  const states = statusHistory(host, history, span.now);
  return states
    .map((state, i) => ({
      kind: "outage",
      name: "out of service",
      ...state,
      to: states[i + 1]?.from ?? Infinity,
    }))
    .filter((period) => period.text && overlaps(period, span));
}
