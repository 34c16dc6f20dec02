// Changing what a job requests, and running a finished job again with other resources.
import { make } from "./dom.js";
import { proposeJobChange } from "./job_change.js";
import { totalsOf } from "./job_usage.js";
import { fitWarning } from "./warnings.js";
import { gpusOf, isGpu, kindOf, queuesOf, span } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

/**
 * @typedef {object} Field
 * @property {string} label
 * @property {Resource} input The attributes of its input element.
 * @property {(job: Resource) => string | number} hint The job's value.
 * @property {(text: string, job: Resource) => unknown} read The value to send.
 * @property {(job: Resource) => boolean} [suits]
 */

/** @param {string} label @param {string} name @param {number} unit Of the form, in those of the job. @returns {Field} */
const amount = (label, name, unit = 1) => ({
  label,
  input: { type: "number", ...(unit === 1 ? { min: 1 } : { min: 0.001, step: "any" }) },
  hint: (job) => (job[name] ? +(job[name] / unit).toFixed(3) : ""),
  read: (text) => Math.ceil(Number(text) * unit),
});

/** @param {Resource | undefined} gres */
const gpuNames = (gres) => Object.keys(gres ?? {}).filter(isGpu);

/** By field of a job. They cover each option that `xce why` suggests. @type {Record<string, Field>} */
const FIELDS = {
  memory_mb: amount("Memory per host, GiB", "memory_mb", 1024),
  time_limit_s: amount("Total time limit, minutes", "time_limit_s", 60),
  cpus: amount("CPUs per task", "cpus"),
  gres: {
    label: "GPUs per host",
    input: { type: "number", min: 0 },
    hint: (job) => job.gpu_fraction || gpusOf(job.gres),
    // A change replaces all generic resources, so it repeats the type and the other resources.
    read: (text, { gres }) => {
      const all = { ...gres, [gpuNames(gres)[0] ?? "gpu"]: Number(text) };
      return Object.fromEntries(Object.entries(all).filter(([, n]) => n));
    },
    suits: (job) =>
      gpuNames(job.gres).length <= 1 &&
      gpuNames({ ...job.task_gres, ...job.total_gpus }).length === 0,
  },
  nodes: { ...amount("Hosts", "nodes"), suits: (job) => !job.max_nodes },
  queue: {
    label: "Queue",
    input: { maxlength: 255, autocomplete: "off", spellcheck: false },
    hint: queuesOf,
    read: (text) => text,
  },
};

/** The resources of a running job, and those of parts, cannot be changed. @param {Resource} job */
const changeable = (job, isRunning = false) =>
  isRunning || job.parts?.length
    ? ["time_limit_s"]
    : Object.keys(FIELDS).filter((name) => FIELDS[name].suits?.(job) ?? true);

/** Empty fields that show the job's values as hints. @param {Resource} job */
const amountFields = (job, isRunning = false) =>
  make(
    "div",
    { class: "fields" },
    make("small", { class: "wide" }, "A field that you leave empty keeps its value."),
    changeable(job, isRunning).map((name) => {
      const { label, input, hint } = FIELDS[name];
      return make(
        "label",
        {},
        label,
        make("input", { name, placeholder: String(hint(job)), ...input }),
      );
    }),
  );

/** Returns the new values, or null if the form changes nothing. @param {Resource} job @param {FormData} form */
function changeOf(job, form) {
  const given = Object.entries(FIELDS).flatMap(([name, { read }]) => {
    const text = String(form.get(name) ?? "").trim();
    return text ? [[name, read(text, job)]] : [];
  });
  return given.length > 0 ? Object.fromEntries(given) : null;
}

/** @param {Resource} job @returns {import("./proposal.js").Warn} */
const warnOfSize = (job) => async (form) => {
  const change = changeOf(job, form);
  return change && !job.parts?.length ? fitWarning({ ...job, ...change }) : "";
};

/**
 * Asks whether to run finished jobs again, with the resources that the user enters.
 * @param {string} title @param {import("./parts.js").View} what @param {string} button
 * @param {Resource} selection Of a request to /job-changes. @param {Resource} job One of them.
 */
export function proposeRerun(title, what, button, selection, job) {
  /** @param {FormData} form */
  const bodies = (form) => [
    { action: "requeue", ...selection, changes: changeOf(job, form) ?? undefined },
  ];
  proposeJobChange(title, [what, amountFields(job)], button, bodies, { warn: warnOfSize(job) });
}

/**
 * The button that changes a job or an array, or runs a finished job again.
 * @param {Resource} job @param {string} state @param {"jobs" | "arrays"} path @param {number} id
 */
export function resizeButton(job, state, path, id) {
  const what = `${path === "jobs" ? "job" : "array"} ${id}`,
    ended = !["waiting", "running"].includes(kindOf(state));
  if (job.step_of || (ended && path === "arrays")) return null;
  const rerun = () => proposeRerun(`Run ${what} again?`, null, "Run again", { ids: [id] }, job);
  const isRunning = kindOf(state) === "running";
  const scope =
    path === "arrays"
      ? "This changes the waiting tasks, and also the running ones if you set only the time limit."
      : isRunning &&
        `The job has run for ${span(totalsOf(job).wall)}, which counts against its limit.`;
  const change = () =>
    proposeJobChange(
      `Change ${what}?`,
      [scope && make("p", {}, scope), amountFields(job, isRunning)],
      "Change",
      (form) => {
        const changes = changeOf(job, form);
        return changes
          ? [{ action: "modify", [path === "jobs" ? "ids" : "arrays"]: [id], changes }]
          : [];
      },
      { warn: isRunning ? undefined : warnOfSize(job) },
    );
  const text = ended ? "Run again with more" : "Change";
  return make("button", { type: "button", onclick: ended ? rerun : change }, text);
}
