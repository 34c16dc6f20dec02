// The use of a job's GPUs on all its hosts: its mean, its chart and the warning about idle GPUs.
import { make } from "./dom.js";
import { figure, round } from "./plot.js";
import { ago, count, story } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

/** @param {number[]} values */
const sum = (values) => values.reduce((total, value) => total + value, 0);

/** The mean utilization from 0 to 1, or null if nothing was measured. @param {Resource} attempt */
export function gpuShare({ gpu_usage: usage }) {
  const measured = sum(usage?.measured_ms || []);
  return measured ? sum(usage.busy_ms) / measured : null;
}

/** An interval without measurements is a gap. @param {Resource} job */
export function gpuChart(job) {
  const usage = job.gpu_usage;
  if (gpuShare(job) === null) return null;
  const from = Date.parse(usage.start_time),
    step = usage.interval_s * 1000,
    to = Math.min(from + usage.measured_ms.length * step, Date.parse(job.end_time) || Date.now());
  /** @type {(number | null)[]} */
  const percents = usage.measured_ms.map((/** @type {number} */ ms, /** @type {number} */ i) =>
    ms ? (100 * usage.busy_ms[i]) / ms : null,
  );
  return figure({
    title: job.hosts.length > 1 ? `GPUs on all ${count(job.hosts.length, "host")}` : "GPUs",
    // Each interval is drawn as a level line.
    times: percents.flatMap((_, i) => [
      from + i * step,
      Math.max(from + i * step + 1, Math.min(to, from + (i + 1) * step - 1)),
    ]),
    most: 100,
    words: (/** @type {number} */ percent) => `${round(percent)}%`,
    lines: [{ name: "busy", kind: "gpu", values: percents.flatMap((one) => [one, one]) }],
  });
}

/** The explanation of a job that was warned, highlighted. @param {Resource} job */
export function idleGpuWarning(job) {
  const usage = job.gpu_usage;
  if (!usage?.warned_time || job.state !== "RUNNING") return null;
  return make(
    "p",
    { class: "advice", id: "idle-gpus", role: "status" },
    make("b", {}, story(job)),
    usage.last_busy_time
      ? `. Its GPUs were last busy ${ago(usage.last_busy_time)}.`
      : ". Its GPUs have not been seen busy since it started.",
  );
}
