// The usage page: users and accounts over time, with shares, budgets, licenses and reservations.
import { accountUse } from "./account_use.js";
import { get } from "./api.js";
import { firstHourOf, rangeLinks, samplesOver } from "./chart.js";
import { make } from "./dom.js";
import { occurrenceOf } from "./occurrence.js";
import { dateTime, hostLinks, level, showIn, table } from "./parts.js";
import { figure, round } from "./plot.js";
import { notesOf, reportOf } from "./report.js";
import { removeButton } from "./reservations.js";
import { hidesJobs, ownName, visible } from "./rights.js";
import { inHours } from "./site_report.js";
import { count } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

const COLORS = ["running", "waiting", "done", "gpu", "failed"],
  MAX_ROWS = 200;

/** @param {Resource} sample @param {string} group @returns {Resource[]} */
const sharesOf = (sample, group) => sample[group] || [];

/** Resource-hours per name, largest first. @param {Resource[]} samples @param {string} group @param {string} resource */
function hoursOf(samples, group, resource) {
  /** @type {Map<string, number>} */
  const hours = new Map();
  for (const sample of samples)
    for (const share of sharesOf(sample, group))
      hours.set(
        share.name,
        (hours.get(share.name) || 0) + (share[resource] * sample.seconds) / 3600,
      );
  return new Map([...hours].filter(([, n]) => n > 0).sort((a, b) => b[1] - a[1]));
}

/** The largest users of CPUs and of GPUs in turn. Each has one color in both charts. @param {Resource[]} samples @param {string} group */
function coloredNames(samples, group) {
  const [cpus, gpus] = ["cpus", "gpus"].map((one) => [...hoursOf(samples, group, one).keys()]);
  const names = [...COLORS, "others"].flatMap((_, i) => [cpus[i], gpus[i]]);
  return [...new Set(names.filter(Boolean))].slice(0, COLORS.length);
}

/** @param {Resource} record @param {string} title @param {string} group @param {string} resource */
function chart({ samples, from, to }, title, group, resource) {
  const all = [...hoursOf(samples, group, resource).keys()],
    colored = coloredNames(samples, group),
    names = colored.filter((name) => all.includes(name));
  if (all.length === 0) return null;
  /** @param {string} name @param {string} kind @param {(name: string) => boolean} includes */
  const line = (name, kind, includes) => ({
    name,
    kind,
    values: samples.map((/** @type {Resource} */ sample) =>
      sharesOf(sample, group).reduce(
        (sum, one) => sum + (includes(one.name) ? one[resource] : 0),
        0,
      ),
    ),
  });
  const lines = names.map((name) =>
    line(name, COLORS[colored.indexOf(name)], (other) => other === name),
  );
  if (all.length > names.length)
    lines.push(line("others", "quiet", (other) => !names.includes(other)));
  return figure({
    title,
    lines,
    from,
    to,
    times: samples.map((/** @type {Resource} */ one) => Date.parse(one.time)),
  });
}

/** CPU and GPU hours of the rows that have these values. @param {Resource[]} rows @param {Resource} wanted */
const ledgerHours = (rows, wanted) => {
  const own = rows.filter((row) => Object.keys(wanted).every((key) => row[key] === wanted[key]));
  return ["cpu", "gres/gpu"].map((resource) =>
    inHours(own.reduce((sum, row) => sum + (row.used_s[resource] ?? 0), 0)),
  );
};

/** @param {Resource} account */
const budgetsOf = (account) =>
  (account.budgets || []).map((/** @type {Resource} */ { resource, minutes }) => {
    const used =
      (account.used?.find((/** @type {Resource} */ one) => one.resource === resource)?.seconds ||
        0) / 60;
    return make(
      "div",
      {},
      `${round(used / 60)} of ${round(minutes / 60)} ${resource} hours`,
      level(minutes ? used / minutes : 1),
    );
  });

/** @param {string | null} range */
export async function refreshUsage(range) {
  const [record, { users }, { accounts }, { licenses }, { reservations }] = await Promise.all([
    samplesOver(range),
    get("users"),
    get("accounts"),
    get("licenses"),
    get("reservations"),
  ]);
  const [report, use] = await Promise.all([
    reportOf(`report?since=${firstHourOf(record.range)}`),
    accountUse(accounts),
  ]);
  if (new URLSearchParams(location.search).get("view") !== "usage") return;
  // A user whose jobs have left the controllers' memory, or who has only corrections, is not listed.
  for (const { kind, user } of report.rows.filter(
    (/** @type {Resource} */ row) => !hidesJobs() || row.user === ownName(),
  ))
    if (kind === "usage" && user && !users.some((/** @type {Resource} */ one) => one.name === user))
      users.push({ name: user, running: 0, pending: 0 });
  /** @param {Resource[]} list @param {(row: Resource) => any[]} cells */
  const rows = (list, cells) => list.slice(0, MAX_ROWS).map(cells);
  document.title = "Usage – XCE";
  showIn(
    "job",
    make(
      "div",
      { class: "bar" },
      make("h2", {}, "Usage"),
      make("p", { class: "ranges" }, rangeLinks(record.range)),
    ),
    make(
      "div",
      { class: "charts pairs" },
      chart(record, "CPUs by user", "users", "cpus"),
      chart(record, "GPUs by user", "users", "gpus"),
      chart(record, "CPUs by account", "accounts", "cpus"),
      chart(record, "GPUs by account", "accounts", "gpus"),
    ),
    make("p", { class: "quiet" }, "The charts are sampled once per minute. The tables are exact."),
    notesOf(report),
    table(
      "Users",
      ["User", "Running", "Pending", "CPU hours", "GPU hours"],
      rows(
        users.toSorted(
          (/** @type {Resource} */ a, /** @type {Resource} */ b) =>
            b.running - a.running || b.pending - a.pending,
        ),
        (user) => [
          make("a", { href: `?user=${encodeURIComponent(user.name)}` }, user.name),
          user.running,
          user.pending,
          ...ledgerHours(report.rows, { kind: "usage", user: user.name }),
        ],
      ),
      `No ${visible("jobs")} have been submitted yet.`,
    ),
    table(
      "Accounts",
      ["Account", "User", "Shares", "Budget used", "CPU hours", "GPU hours"],
      rows(accounts, (one) => [
        [one.account, one.parent && make("small", {}, `in ${one.parent}`)],
        one.user,
        one.shares || 1, // 0 means the default
        budgetsOf(one),
        ...ledgerHours(report.rows, {
          account: one.account,
          ...(one.user ? { kind: "usage", user: one.user } : { kind: "account_total" }),
        }),
      ]),
    ),
    use,
    table(
      "Licenses",
      ["License", "In use", "Used outside the cluster"],
      rows(licenses, (one) => [
        one.name,
        [`${one.used} of ${one.total}`, level(one.used / one.total)],
        one.elsewhere,
      ]),
    ),
    table(
      "Reservations",
      ["Name", "Hosts", "Start", "End", "For", "Except", "Options", "Comment"],
      rows(reservations, (one) => [
        [one.name, removeButton(one.name)],
        [
          one.all_hosts ? "all" : hostLinks(one.hosts),
          one.cpus > 0 && make("small", {}, `${count(one.cpus, "CPU")} each`),
        ],
        ...occurrenceOf(one, Date.now()).map(dateTime),
        [...one.users, ...one.accounts, ...one.queues].join(", "),
        [...one.denied_users, ...one.denied_accounts].join(", "),
        [
          one.maintenance && "maintenance",
          one.overlap && "overlap",
          one.repeat !== "none" && `repeats: ${one.repeat}`,
        ]
          .filter(Boolean)
          .join(", "),
        one.comment,
      ]),
    ),
  );
}
