// Changing what a job requests, and running a finished job again with other resources.
import { make } from "./dom.js";
import { totalsOf } from "./job_usage.js";
import { propose } from "./proposal.js";
import { fitWarning, requeueWarning, timeLimitWarning } from "./warnings.js";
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
export const amountFields = (job, isRunning = false) =>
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

/** Returns the body of a PATCH, or null if the form changes nothing. @param {Resource} job @param {FormData} form */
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

/** @param {number[]} ids @param {Resource} job @returns {import("./proposal.js").Warn} */
export const warnOfRerun = (ids, job) => async (form) =>
  (await Promise.all([requeueWarning(ids), warnOfSize(job)(form)])).join(" ").trim();

/**
 * The request that requeues a finished job with the form's changes. The job is held until it has
 * them, so that it cannot start with the old values.
 * @param {string} name @param {number} id @param {Resource} job @param {FormData} form
 */
export function requeueWith(name, id, job, form) {
  const body = changeOf(job, form);
  if (!body) return { name, path: `jobs/${id}/requeue` };
  const rest = [
    {
      name: `${name} is requeued but held, and its change failed`,
      path: `jobs/${id}`,
      method: "PATCH",
      body,
    },
    { name: `${name} is changed but held, and its release failed`, path: `jobs/${id}/release` },
  ];
  return { name, path: `jobs/${id}/requeue_hold`, rest };
}

/**
 * The button that changes a job or an array, or runs a finished job again.
 * @param {Resource} job @param {string} state @param {"jobs" | "arrays"} path @param {number} id
 */
export function resizeButton(job, state, path, id) {
  const what = `${path === "jobs" ? "job" : "array"} ${id}`,
    ended = !["waiting", "running"].includes(kindOf(state));
  if (job.step_of || (ended && path === "arrays")) return null;
  const rerun = () =>
    propose(
      `Run ${what} again?`,
      amountFields(job),
      "Run again",
      (/** @type {FormData} */ form) => [requeueWith(what, id, job, form)],
      warnOfRerun([id], job),
    );
  const isRunning = kindOf(state) === "running";
  const scope =
    path === "arrays"
      ? "This changes the waiting tasks, and also the running ones if you set only the time limit."
      : isRunning &&
        `The job has run for ${span(totalsOf(job).wall)}, which counts against its limit.`;
  /** @type {import("./proposal.js").Warn} */
  const warn = async (form) =>
    (await timeLimitWarning(
      `${path === "jobs" ? "id" : "array_id"}=${id}`,
      changeOf(job, form)?.time_limit_s,
    )) || (isRunning ? "" : warnOfSize(job)(form));
  const change = () =>
    propose(
      `Change ${what}?`,
      [scope && make("p", {}, scope), amountFields(job, isRunning)],
      "Change",
      (/** @type {FormData} */ form) => {
        const body = changeOf(job, form);
        return body ? [{ name: what, path: `${path}/${id}`, method: "PATCH", body }] : [];
      },
      warn,
    );
  const text = ended ? "Run again with more" : "Change";
  return make("button", { type: "button", onclick: ended ? rerun : change }, text);
}
