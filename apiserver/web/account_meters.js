// The guarantees and limits of accounts and users, and how much of each is in use. Pure.
import { amountOf, gpuTypeOf, sum } from "./footprint.js";
import { WAITING } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {import("./footprint.js").Alloc} Alloc */
/** @typedef {import("./footprint.js").Inventory} Inventory */
/** @typedef {{ job: Resource, footprint: Alloc[] }} Counted The footprint is empty while it waits. */
/**
 * @typedef {object} Meter
 * @property {string} unit
 * @property {number} most
 * @property {(jobs: Counted[], hosts: Inventory) => number} used
 * @property {boolean} [countsWaiting]
 */

/** @param {Counted[]} jobs */
const blocked = (jobs) => jobs.flatMap((one) => one.footprint);
/** @param {Counted[]} jobs @param {(job: Resource) => boolean} is */
const tasks = (jobs, is) => jobs.reduce((total, { job }) => total + (is(job) ? job.tasks : 0), 0);
/** @param {Resource} job */
const waits = (job) => WAITING.includes(job.state);

/**
 * The limits on sums: the bit of each in `zero_limits`, its unit and its use.
 * @type {Record<string, [number, string, (jobs: Counted[], account: string) => number]>}
 */
const LIMITS = {
  max_running: [0, "running jobs", (jobs) => tasks(jobs, (job) => !waits(job))],
  // This one does not include sub-accounts.
  max_pending: [
    1,
    "pending jobs",
    (jobs, account) => tasks(jobs, (job) => waits(job) && job.account === account),
  ],
  max_cpus: [2, "CPUs", (jobs) => sum(blocked(jobs), (one) => one.cpus)],
  max_gpus: [3, "GPUs", (jobs) => sum(blocked(jobs), (one) => amountOf(one, "gpu"))],
  max_submitted: [6, "unfinished jobs", (jobs) => tasks(jobs, () => true)],
  max_hosts: [10, "hosts", (jobs) => new Set(blocked(jobs).map((one) => one.host)).size],
  max_memory_mb: [11, "memory", (jobs) => sum(blocked(jobs), (one) => one.memory_mb)],
};

/**
 * @param {Resource} holder An account or a user in it.
 * @param {Resource[]} defaults The quotas that it inherits, nearest first.
 * @returns {Meter[]}
 */
export function limitsOf(holder, defaults) {
  /** @type {Meter[]} */
  const meters = [];
  for (const [name, [bit, unit, useOf]] of Object.entries(LIMITS)) {
    const quota = [holder.quota, ...defaults].find(
      (one) => one?.[name] || (one?.zero_limits >> bit) & 1,
    );
    if (!quota) continue;
    meters.push({
      unit,
      most: quota[name] || 0,
      used: (jobs) => useOf(jobs, holder.account),
      countsWaiting: name === "max_pending" || name === "max_submitted",
    });
  }
  for (const [unit, most] of Object.entries(holder.max_gres ?? {}))
    meters.push({ unit, most, used: (jobs) => sum(blocked(jobs), (one) => amountOf(one, unit)) });
  return meters;
}

/**
 * A job counts against only one guarantee, and against none while it is being stopped.
 * @param {Resource} account @returns {Meter[]}
 */
export function guaranteesOf(account) {
  const types = account.guaranteed_gres ?? {};
  /** "" if its parts differ. @param {Resource} job @returns {string} */
  const unitOf = (job) => {
    if (job.parts?.length) {
      const [first, ...others] = job.parts.map(unitOf);
      return others.every((/** @type {string} */ unit) => unit === first) ? first : "";
    }
    const type = gpuTypeOf(job);
    return Object.hasOwn(types, type) ? type : type ? "GPUs" : "CPUs";
  };
  return Object.entries({ CPUs: account.guaranteed_cpus, GPUs: account.guaranteed_gpus, ...types })
    .filter(([, most]) => most > 0)
    .map(([unit, most]) => ({
      unit,
      most,
      used: (jobs, hosts) =>
        sum(
          blocked(jobs.filter(({ job }) => job.desired !== "kill" && unitOf(job) === unit)),
          (one) => hosts.dominantShare(one, unit !== "CPUs"),
        ),
    }));
}
