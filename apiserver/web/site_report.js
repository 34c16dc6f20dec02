// The charts and tables of the reports on utilization, efficiency and failures.
import { make } from "./dom.js";
import { hostLinks, table } from "./parts.js";
import { figure, round } from "./plot.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {{groups: string[], measures: string[], colors?: string[], unit: string}} Topic */

export const MAX_ROWS = 1000;
const MAX_HOSTS = 20,
  PLOTTED = ["cpu", "gres/gpu", "mem"],
  TITLES = new Map([
    ["cpu", "CPUs"],
    ["gres/gpu", "GPUs"],
    ["mem", "Memory (GiB)"],
    ["node", "Hosts"],
  ]);

/**
 * The first measure is the whole. With colors, the others are its parts.
 * @type {Record<string, Topic>}
 */
export const TOPICS = {
  utilization: {
    groups: ["queue", "pool"],
    measures: "capacity allocated reserved maintenance drained down powering unknown idle".split(
      " ",
    ),
    colors: ["running", "gpu", "done", "waiting", "failed", "accent", "quiet", "line"],
    unit: "of capacity",
  },
  efficiency: {
    groups: ["user", "account", "account,user", "queue"],
    measures: ["allocated", "used"],
    unit: "of the attempts that ended",
  },
  failures: {
    groups: ["account", "user", "account,user", "queue"],
    measures: ["lost", "host", "restart", "preemption", "failure"],
    colors: ["failed", "waiting", "gpu", "quiet"],
    unit: "lost by the attempts that ended",
  },
};

/** @param {number | undefined} seconds */
export function inHours(seconds) {
  if (!seconds) return "–";
  const text = (seconds / 3600).toLocaleString("en", { maximumFractionDigits: 2 });
  return text === "0" ? "<0.01" : text;
}
/** @param {string} word */
export const capitalized = (word) => word[0].toUpperCase() + word.slice(1);
/** @param {string} resource */
const titleOf = (resource) => TITLES.get(resource) ?? resource.replace("gres/gpu:", "GPUs ");

/** Memory is in GiB. @param {Resource} row @param {string} measure @param {string} resource */
const secondsOf = (row, measure, resource) =>
  (row[`${measure}_s`][resource] || 0) / (resource === "mem" ? 1024 : 1);

/** The second measure in percent of the first. @param {Topic} topic @param {Resource} row @param {string} resource */
function percentOf({ measures: [whole, part] }, row, resource) {
  const all = secondsOf(row, whole, resource);
  return all ? (100 * secondsOf(row, part, resource)) / all : null;
}

/** @param {Topic} topic @param {Resource} row */
const resourcesOf = ({ measures: [whole] }, row) =>
  Object.keys(row[`${whole}_s`]).filter((name) => name !== "billing" && row[`${whole}_s`][name]);

/** @param {Resource} interval */
const lengthInSeconds = ({ since_time, until_time }) =>
  Math.max(1, (Date.parse(until_time) - Date.parse(since_time)) / 1000);

/** The time before the first record must not lower the averages. @param {Resource} report */
function recordedIntervals({ intervals, notice_codes }) {
  /** @type {string | undefined} */
  const since = notice_codes?.find(
    (/** @type {Resource} */ one) => one.reason_code === "records_begin_later",
  )?.reason_arguments.since;
  const begin = Date.parse(since ?? "");
  return /** @type {Resource[]} */ (intervals).map((one) =>
    Date.parse(one.since_time) < begin && begin < Date.parse(one.until_time)
      ? { ...one, since_time: since }
      : one,
  );
}

/** @param {string} name @param {Resource} report @param {string} resource */
function chartOf(name, report, resource) {
  const intervals = recordedIntervals(report),
    topic = TOPICS[name],
    { measures, colors } = topic;
  // The last value is repeated at the end of its interval.
  const steps = [...intervals, ...intervals.slice(-1)];
  const times = steps.map((one, i) =>
    Date.parse(i < intervals.length ? one.since_time : one.until_time),
  );
  const chart = { times, from: times[0], to: times.at(-1), stepped: true };
  if (!colors) {
    const values = steps.map((one) => percentOf(topic, one, resource));
    return figure({
      ...chart,
      title: `${titleOf(resource).replace(" (GiB)", "")} used`,
      most: Math.max(100, ...values.map(Number)),
      words: (/** @type {number} */ value) => `${round(value)}%`,
      lines: [{ name: "of the allocation", kind: "running", values }],
    });
  }
  const isLoss = name === "failures";
  const lines = measures.slice(1).map((measure, i) => ({
    name: measure,
    kind: colors[i],
    values: steps.map(
      (one) => secondsOf(one, measure, resource) / (isLoss ? 3600 : lengthInSeconds(one)),
    ),
  }));
  return figure({
    ...chart,
    title: titleOf(resource) + (isLoss ? ", hours lost" : ""),
    stacked: true,
    lines: lines.filter((line) => secondsOf(report.total, line.name, resource)),
  });
}

/** @param {string} name @param {Resource} report @param {string[]} by */
function figuresTable(name, { rows, total }, by) {
  const topic = TOPICS[name],
    hasPercent = name !== "failures",
    hasAttempts = "attempts" in total;
  const measures = topic.measures.filter((one) => Object.values(total[`${one}_s`]).some(Boolean));
  const lines = (/** @type {Resource} */ row, /** @type {string[]} */ names) =>
    resourcesOf(topic, row).map((resource) => [
      ...names,
      ...(hasAttempts ? [row.attempts] : []),
      titleOf(resource),
      ...measures.map((measure) => inHours(secondsOf(row, measure, resource))),
      ...(hasPercent ? [`${percentOf(topic, row, resource)?.toFixed(1)}%`] : []),
    ]);
  return table(
    "Hours",
    [
      ...by,
      ...(hasAttempts ? ["attempts"] : []),
      "resource",
      ...measures,
      ...(hasPercent ? [name] : []),
    ].map(capitalized),
    [
      ...rows.slice(0, MAX_ROWS).flatMap((/** @type {Resource} */ row) =>
        lines(
          row,
          by.map((key) => row[key] || "(none)"),
        ),
      ),
      ...lines(
        total,
        by.map((_, i) => (i === 0 ? "(total)" : "")),
      ),
    ],
    "Nothing was recorded in this period.",
  );
}

/** @param {Resource[]} hosts */
const hostsTable = (hosts) =>
  table(
    "Hosts that lost most",
    ["Host", "Attempts", ...PLOTTED.map(titleOf)],
    hosts
      .slice(0, MAX_HOSTS)
      .map((row) => [
        hostLinks([row.host]),
        row.attempts,
        ...PLOTTED.map((resource) => inHours(secondsOf(row, "lost", resource))),
      ]),
  );

/** @param {string} name a key of TOPICS @param {Resource} report @param {string[]} by */
export const siteReport = (name, report, by) => [
  report.intervals.length > 0 &&
    make(
      "div",
      { class: "charts" },
      resourcesOf(TOPICS[name], report.total)
        .filter((resource) => PLOTTED.includes(resource))
        .map((resource) => chartOf(name, report, resource)),
    ),
  figuresTable(name, report, by),
  hostsTable(report.hosts ?? []),
];
