// The tasks of an array: their run time and memory as charts and in a table, and their failures.
import { make } from "./dom.js";
import { totalsOf } from "./job_usage.js";
import { lastOutput } from "./last_output.js";
import { badge, table } from "./parts.js";
import { mayReadOutput } from "./rights.js";
import { sortedTable } from "./sorting.js";
import { count, FAILED, indicesOf, kindOf, memory, span, story } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {import("./sheet.js").Sheet} Sheet */
/** @typedef {{ id: number, index: number, state: string, job: Resource }} Task */

const MAX_NAMED = 10, // samples per cause of failure
  MAX_OUTPUTS = 10; // causes of failure whose output is read

/** @param {Task} task */
const hasRun = (task) => kindOf(task.state) !== "waiting" && Boolean(task.job.start_time);

/** What is shown of each task. An amount of 0 is unknown. */
const MEASURES = [
  {
    name: "Time",
    title: "Run time",
    of: (/** @type {Task} */ task) => (hasRun(task) && totalsOf(task.job).wall) || 0,
    limitOf: (/** @type {Resource} */ job) => job.time_limit_s * 1000,
    words: span,
  },
  {
    name: "Memory",
    title: "Peak memory",
    of: (/** @type {Task} */ task) => (hasRun(task) && totalsOf(task.job).peakMb) || 0,
    limitOf: (/** @type {Resource} */ job) => totalsOf(job).memoryMb,
    words: memory,
  },
];

/** @param {Task} task */
const taskLink = (task) => make("a", { href: `?job=${task.id}` }, `task ${task.index}`);

/** One bar per task, in the color of its state. @param {Task[]} tasks @param {(typeof MEASURES)[0]} measure */
function chart(tasks, { title, of, limitOf, words }) {
  const bars = tasks.map((task, at) => ({ task, at, value: of(task) })).filter((one) => one.value);
  if (bars.length === 0) return null;
  const ranked = bars.toSorted((a, b) => b.value - a.value),
    [top] = ranked,
    ended = ranked.filter(({ task }) => kindOf(task.state) !== "running"),
    limit = limitOf(top.task.job),
    end = bars[bars.length - 1].at + 1;
  /** @type {Record<string, string>} */
  const paths = {};
  for (const { task, at, value } of bars) {
    const kind = kindOf(task.state);
    paths[kind] = `${paths[kind] ?? ""}M${at} 100v${(-100 * value) / top.value}h.85V100`;
  }
  return make(
    "figure",
    {},
    make(
      "figcaption",
      {},
      make("strong", {}, `${title} by task`),
      make(
        "small",
        {},
        ended.length > 0 && `median ${words(ended[ended.length >> 1].value)}, `,
        `at most ${words(top.value)}`,
        limit > 0 && ` of ${words(limit)}`,
        [" (", taskLink(top.task), ")"],
      ),
    ),
    make(
      "svg",
      {
        viewBox: `0 0 ${Math.max(end, 24)} 100`,
        preserveAspectRatio: "none",
        "aria-hidden": "true",
      },
      Object.entries(paths).map(([kind, d]) => make("path", { class: kind, d })),
    ),
  );
}

/** @param {Task[]} tasks */
export function taskCharts(tasks) {
  const charts = MEASURES.map((measure) => chart(tasks, measure)).filter(Boolean);
  return charts.length > 0 && make("div", { id: "task-charts", class: "charts" }, charts);
}

/** @param {Resource} failure @param {Sheet} sheet */
function samplesOf({ indices, tasks }, sheet) {
  const names = [];
  for (const index of indicesOf({ indices }))
    if (Number.isInteger(index) && names.push(sheet.nameOf(index)) === MAX_NAMED) break;
  return names.join(", ") + (tasks > names.length ? ` and ${tasks - names.length} more` : "");
}

/**
 * Each cause, with the last output of its first task.
 * @param {Resource} array @param {Task[]} failed @param {Sheet | null} sheet @param {() => void} redraw
 */
export function failureTable(array, failed, sheet, redraw) {
  /** @param {Resource} failure @param {number} rank */
  const example = ({ indices, reason }, rank) => {
    const [first] = indicesOf({ indices }),
      task = failed.find((one) => one.index === first);
    if (!task) return reason || "–";
    const shown = rank < MAX_OUTPUTS && hasRun(task) && mayReadOutput(array.user);
    return [taskLink(task), reason && `: ${reason}`, shown && lastOutput(task.job, redraw)];
  };
  return table(
    "Failures",
    ["Cause", "Tasks", "Indices", ...(sheet ? ["Samples"] : []), "Example"],
    array.failures.map((/** @type {Resource} */ failure, /** @type {number} */ rank) => [
      failure.cause,
      failure.tasks.toLocaleString("en"),
      failure.indices.replace(/^((?:[^,]+,){20}).+/, "$1..."),
      ...(sheet ? [samplesOf(failure, sheet)] : []),
      example(failure, rank),
    ]),
  );
}

/**
 * The failed tasks come first, unless the user chooses another order.
 * @param {Resource} array @param {Task[]} tasks @param {Task[]} failed @param {Sheet | null} sheet
 * @param {() => void} redraw
 */
export function taskTable(array, tasks, failed, sheet, redraw) {
  /** @param {Task} task @param {string | number} text */
  const link = (task, text) => make("a", { href: `?job=${task.id}` }, text);
  /** @type {import("./sorting.js").Column<Task>[]} */
  const columns = [
    {
      name: "Task",
      cell: (task) => (sheet ? task.index : link(task, task.index)),
      key: (task) => String(task.index),
    },
    { name: "State", cell: (task) => badge(task.state), key: (task) => task.state },
    ...MEASURES.map(({ name, of, words }) => ({
      name,
      cell: (/** @type {Task} */ task) =>
        of(task) || (name === "Time" && hasRun(task)) ? words(of(task)) : "–",
      key: of,
    })),
    { name: "Hosts or reason", cell: (task) => story(task.job) },
  ];
  if (sheet) {
    const key = (/** @type {Task} */ task) => sheet.nameOf(task.index);
    columns.splice(1, 0, {
      name: "Sample",
      cell: (task) => link(task, key(task) || "no name"),
      key,
    });
  }
  const rows = [...failed, ...tasks.filter((task) => !FAILED.includes(task.state))],
    [list, shown] = sortedTable(sheet ? "Samples" : "Tasks", columns, rows, redraw),
    all = count(array.tasks, sheet ? "sample" : "task");
  return [
    list,
    array.tasks > shown &&
      make("p", { class: "quiet" }, `Showing ${shown} of ${all}; sort to see others.`),
  ];
}
