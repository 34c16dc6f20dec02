// What each account's jobs hold now, against its guarantees and limits.
import { guaranteesOf, limitsOf } from "./account_meters.js";
import { allHosts } from "./cluster.js";
import { make } from "./dom.js";
import { FIELDS, Inventory } from "./footprint.js";
import { firstPages, keptFor } from "./lists.js";
import { level, table } from "./parts.js";
import { hidesJobs } from "./rights.js";
import { count, LIVE, memory, WAITING } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {import("./account_meters.js").Counted} Counted */

const KEPT_MS = 15000,
  PAGES = 10,
  MAX_ROWS = 200;

const readJobs = keptFor(KEPT_MS, async (/** @type {boolean} */ withWaiting) => {
  const fields = ["account", "user", "state", "desired", "tasks", ...FIELDS];
  const [all, ...lists] = await Promise.all([
    allHosts(),
    ...(withWaiting ? [LIVE, WAITING] : [LIVE]).map((states) =>
      firstPages(`jobs?state=${states.join()}`, fields, PAGES),
    ),
  ]);
  const hosts = new Inventory(all);
  /** @type {Counted[]} */
  const jobs = lists
    .flatMap((list) => list.jobs)
    .map((job) => ({ job, footprint: LIVE.includes(job.state) ? hosts.footprintOf(job) : [] }));
  return { hosts, jobs, more: lists.some((list) => list.more) };
});

/** @param {Resource[]} accounts @returns {(name: string) => Resource[]} An account and those above it. */
function chains(accounts) {
  const byName = new Map(accounts.filter((one) => !one.user).map((one) => [one.account, one]));
  return (name) => {
    /** @type {Resource[]} */
    const chain = [];
    for (let one = byName.get(name); one && !chain.includes(one); one = byName.get(one.parent))
      chain.push(one);
    return chain;
  };
}

/** @param {number} used @param {number} most @param {string} unit */
function meter(used, most, unit) {
  /** @param {number} n */
  const text = (n) => (unit === "memory" ? memory(n) : n.toLocaleString("en"));
  return make("div", {}, `${text(used)} of ${text(most)} ${unit}`, level(most ? used / most : 1));
}

/** Returns the table, with the accounts and users that have a guarantee or a limit. @param {Resource[]} accounts */
export async function accountUse(accounts) {
  const chainOf = chains(accounts);
  const rows = accounts
    .map((one) => {
      const defaults = one.user ? chainOf(one.account).map((above) => above.user_defaults) : [];
      return { one, guarantees: guaranteesOf(one), limits: limitsOf(one, defaults) };
    })
    .filter(({ guarantees, limits }) => guarantees.length + limits.length > 0);
  if (rows.length === 0) return null;
  const { hosts, jobs, more } = await readJobs(
    rows.some(({ limits }) => limits.some((limit) => limit.countsWaiting)),
  );
  /** @type {Map<string, Counted[]>} */
  const jobsOf = new Map(rows.map(({ one }) => [`${one.account}/${one.user}`, []]));
  for (const counted of jobs) {
    const { account, user } = counted.job;
    jobsOf.get(`${account}/${user}`)?.push(counted);
    for (const above of chainOf(account)) jobsOf.get(`${above.account}/`)?.push(counted);
  }
  const cells = rows.slice(0, MAX_ROWS).map(({ one, guarantees, limits }) => {
    const own = jobsOf.get(`${one.account}/${one.user}`) ?? [];
    return [
      [one.account, one.user && make("small", {}, one.user)],
      ...[guarantees, limits].map((meters) =>
        meters.map(({ used, most, unit }) => meter(used(own, hosts), most, unit)),
      ),
    ];
  });
  const notices = [
    hidesJobs() && "Private jobs are not counted, so the use may be higher.",
    more && `Only ${count(jobs.length, "job")} were counted, so the use is higher.`,
    rows.length > MAX_ROWS &&
      `Only the first ${MAX_ROWS} of ${count(rows.length, "row")} are shown.`,
  ].filter(Boolean);
  return [
    table("Guarantees and limits", ["Account", "Use of the guarantee", "Use of the limits"], cells),
    notices.length > 0 && make("p", { id: "use-notice", class: "advice" }, notices.join(" ")),
  ];
}
