// What a job uses compared with what it requested: in total, per host and per step.
import { make } from "./dom.js";
import { gpuShare } from "./job_gpus.js";
import { badge, hostLinks, level, table } from "./parts.js";
import { count, gpusOf, memory, span } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

const ADVICE_AFTER_MS = 60000, // shorter runs say too little
  WASTEFUL = 0.25, // the share of a request below which advice is given
  MAX_HOSTS = 64;

/** @param {Resource} job */
const wallMs = (job) =>
  job.start_time
    ? (Date.parse(job.end_time || job.suspend_time) || Date.now()) - Date.parse(job.start_time)
    : 0;

/** @param {Resource[]} rows @param {(row: Resource) => number} of */
const sum = (rows, of) => rows.reduce((total, row) => total + of(row), 0);

/** @param {Resource} job */
export function totalsOf(job) {
  const held = job.allocations || [],
    wall = Math.max(0, (job.usage.wall_ms || wallMs(job)) - (job.suspended_ms || 0)),
    hosts = Math.max(1, job.hosts.length);
  return {
    wall,
    cpus: sum(held, (one) => one.cpus) || job.cpus * Math.max(1, job.nodes, job.ntasks || 0),
    usedCpus: wall ? job.usage.cpu_ms / wall : 0,
    memoryMb: sum(held, (one) => one.memory_mb) || job.memory_mb * hosts,
    peakMb: Math.ceil(job.usage.peak_memory_kb / 1024),
    hosts,
  };
}

/** @param {string} name @param {number} fraction @param {string} text */
const meter = (name, fraction, text) =>
  make(
    "div",
    { class: fraction < WASTEFUL ? "little" : "" },
    make("dt", {}, name),
    make("dd", {}, text, level(fraction)),
  );

/** Advice is given only for completed jobs, whose usage is final. @param {Resource} job */
function adviceFor(job) {
  const { wall, cpus, usedCpus, memoryMb, peakMb, hosts } = totalsOf(job);
  if (job.state !== "COMPLETED" || wall < ADVICE_AFTER_MS) return [];
  const perHost = Math.ceil((usedCpus * 1.5) / hosts),
    enoughCpus = perHost * hosts,
    scope = hosts > 1 ? ` in total (${perHost} per host)` : job.ntasks > 1 ? " in total" : "",
    enoughMb = Math.max(256, Math.ceil((peakMb * 1.5) / 256) * 256);
  // One size per host does not suit a job with parts.
  const isUniform = !job.parts?.length;
  return [
    isUniform &&
      usedCpus > 0 &&
      usedCpus < cpus * WASTEFUL &&
      enoughCpus < cpus &&
      `The job used ${usedCpus.toFixed(1)} of ${cpus} CPUs on average. Try requesting ${count(enoughCpus, "CPU")}${scope}.`,
    isUniform &&
      peakMb > 0 &&
      peakMb < (memoryMb / hosts) * WASTEFUL &&
      enoughMb < memoryMb / hosts &&
      `The job used at most ${memory(peakMb)} of memory. Try requesting ${memory(enoughMb)}${hosts > 1 ? " per host" : ""}.`,
    wall < job.time_limit_s * 1000 * WASTEFUL &&
      `The job ran for ${span(wall)} of its ${span(job.time_limit_s * 1000)} limit. Try requesting ${span(2 * wall)}.`,
  ].filter(Boolean);
}

/** @param {Resource} job */
export function usageSummary(job) {
  const { wall, cpus, usedCpus, memoryMb, peakMb } = totalsOf(job);
  if (!wall) return null;
  const advice = adviceFor(job),
    gpus = gpuShare(job),
    limit = job.time_limit_s * 1000;
  return [
    make(
      "dl",
      { class: "used", "aria-label": "Usage compared with the request" },
      usedCpus > 0 && meter("CPUs, average", usedCpus / cpus, `${usedCpus.toFixed(1)} of ${cpus}`),
      peakMb > 0 &&
        meter(
          "Memory, peak",
          peakMb / (memoryMb || Infinity),
          `${memory(peakMb)}${memoryMb ? ` of ${memory(memoryMb)}` : ""}`,
        ),
      gpus !== null &&
        meter(
          "GPUs, average",
          gpus,
          `${Math.round(100 * gpus)}% busy${job.gpu_usage.peak_memory_mb ? `, up to ${memory(job.gpu_usage.peak_memory_mb)} each` : ""}`,
        ),
      limit > 0 && meter("Time", wall / limit, `${span(wall)} of ${span(limit)}`),
    ),
    advice.length > 0 &&
      make(
        "div",
        { class: "advice" },
        make(
          "b",
          {},
          "This job requested far more than it used. Smaller requests usually start sooner.",
        ),
        make(
          "ul",
          {},
          advice.map((line) => make("li", {}, line)),
        ),
      ),
  ];
}

/**
 * The job's total includes its steps, so the script's share is what the steps leave.
 * @param {Resource} job @param {Resource[]} steps One row per step and host. @param {boolean} complete
 */
export function usageByHost(job, steps, complete) {
  const held = job.allocations || [],
    { wall } = totalsOf(job);
  if (held.length < 2 || !wall || !complete) return null;
  const scriptMs = Math.max(0, job.usage.cpu_ms - sum(steps, (step) => step.usage.cpu_ms));
  const rows = held
    .slice(0, MAX_HOSTS)
    .map((/** @type {Resource} */ one, /** @type {number} */ i) => {
      const here = steps.filter((step) => step.hosts[0] === one.host),
        cpus = (sum(here, (step) => step.usage.cpu_ms) + (i === 0 ? scriptMs : 0)) / wall,
        peak = Math.ceil(Math.max(0, ...here.map((step) => step.usage.peak_memory_kb)) / 1024);
      return [
        hostLinks([one.host]),
        [`${cpus.toFixed(1)} of ${one.cpus}`, level(cpus / one.cpus)],
        one.memory_mb
          ? [`${memory(peak)} of ${memory(one.memory_mb)}`, level(peak / one.memory_mb)]
          : memory(peak),
        one.gpu_fraction || gpusOf(one.gres) || "–",
      ];
    });
  return table("Usage per host", ["Host", "CPUs, average", "Memory, largest step", "GPUs"], rows);
}

/** @param {Resource[]} steps */
export const stepTable = (steps) =>
  table(
    "Steps",
    ["Step", "Name", "State", "Host", "Duration", "CPU time", "Peak memory"],
    steps
      .slice(0, 100)
      .map((step) => [
        make("a", { href: `?job=${step.id}` }, `${step.step_of}.${step.step_number}`),
        step.name,
        badge(step.state),
        hostLinks(step.hosts),
        span(Math.max(0, wallMs(step) - (step.suspended_ms || 0))),
        span(step.usage.cpu_ms),
        memory(Math.ceil(step.usage.peak_memory_kb / 1024)),
      ]),
  );
