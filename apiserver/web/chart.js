// The cluster over time: charts on one axis, with a mark for each failover.
import { get } from "./api.js";
import { byId, make, show } from "./dom.js";
import { figure, round } from "./plot.js";
import { ago, lapse } from "./words.js";

const RANGES = { hour: 3600e3, day: 86400e3, week: 7 * 86400e3, month: 30 * 86400e3 };
const EVERY_MS = 30000,
  SHORTEST_MS = 300000;
const known = { range: "", samples: [], from: 0, to: 0, drawn: null };
const share = (part, all) => (all > 0 ? (100 * part) / all : null);

function draw(samples, from, to) {
  const elections = samples
    .flatMap((one) => one.elections || [])
    .filter((one) => Date.parse(one.time) >= from);
  const times = [],
    points = [];
  for (const one of samples) {
    const time = Date.parse(one.time);
    // A line breaks where nobody looked, or no controller answered.
    if (time - times.at(-1) > 2500 * one.seconds + 60000) {
      times.push(time - 1);
      points.push(null);
    }
    times.push(time);
    points.push(one);
  }
  const line = (name, kind, of) => ({ name, kind, values: points.map((one) => one && of(one)) });
  const charts = [
    {
      title: "Jobs",
      lines: [
        line("running", "running", (one) => one.running),
        line("pending", "waiting", (one) => one.waiting),
      ],
    },
    {
      title: "In use",
      most: 100,
      words: (value) => `${round(value)}%`,
      lines: [
        line("CPUs", "running", (one) => share(one.used_cpus, one.cpus)),
        line("GPUs", "gpu", (one) => share(one.used_gpus, one.gpus)),
      ],
    },
    {
      title: "Failures",
      lines: [{ ...line("failed", "failed", (one) => one.failed), bars: true }],
    },
  ];
  const marks = elections.map((one) => Date.parse(one.time)),
    last = elections.at(-1);
  show(
    byId("charts"),
    charts.map((chart) => figure({ ...chart, times, from, to, marks })),
  );
  show(
    byId("failovers"),
    last &&
      `◆ ${marks.length === 1 ? "1 failover" : `${marks.length} failovers`}, most recently ${ago(last.time)}, when controller ${last.leader_id} took over in ${lapse(last.took_ms)}`,
  );
}

// The samples of a range. `from` moves up to the first one, so that a short record fills the chart.
export async function samplesOver(wanted) {
  const range = Object.hasOwn(RANGES, wanted) ? wanted : "day";
  if (known.range === range && Date.now() - known.to < EVERY_MS) return known;
  const to = Date.now(),
    { samples } = await get(`cluster/samples?since=${RANGES[range] / 3600e3}h`);
  const from = Math.min(to - SHORTEST_MS, samples.length ? Date.parse(samples[0].time) : to);
  return Object.assign(known, { range, samples, from, to });
}

/** The start of the hour in which a range begins. @param {string} range */
export const firstHourOf = (range) =>
  new Date(Math.floor((Date.now() - Reflect.get(RANGES, range)) / 3600e3) * 3600e3).toISOString();

export const rangeLinks = (chosen) =>
  Object.keys(RANGES).map((name) => {
    const q = new URLSearchParams(location.search);
    q.set("over", name);
    return make("a", { href: `?${q}`, "aria-current": name === chosen ? "true" : null }, name);
  });

// Shows the range that the address asks for.
export async function showCharts(wanted) {
  const { range, samples, from, to } = await samplesOver(wanted);
  show(byId("ranges"), rangeLinks(range));
  if (known.drawn !== samples) draw(samples, from, to);
  known.drawn = samples;
}
