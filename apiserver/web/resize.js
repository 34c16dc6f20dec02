// Changing what a job requests, and running a finished job again with other resources.
import { propose } from "./changes.js";
import { make } from "./dom.js";
import { kindOf } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

// By field of a job: its label, and how many of the field's units one unit of the form has.
/** @type {Record<string, [string, number]>} */
const AMOUNTS = {
  memory_mb: ["Memory per host, GiB", 1024],
  time_limit_s: ["Time limit, minutes", 60],
  cpus: ["CPUs per task", 1],
};

/** The resources of a running job, and those of parts, cannot be changed. @param {Resource} job */
const changeable = (job, isRunning = false) =>
  isRunning || job.parts?.length ? ["time_limit_s"] : Object.keys(AMOUNTS);

/** Empty fields that show the job's values as hints. @param {Resource} job */
export const amountFields = (job, isRunning = false) =>
  make(
    "div",
    { class: "fields" },
    make("small", { class: "wide" }, "A field that you leave empty keeps its value."),
    changeable(job, isRunning).map((name) => {
      const [label, unit] = AMOUNTS[name],
        limits = unit === 1 ? { min: 1 } : { min: 0.001, step: "any" },
        placeholder = job[name] ? String(+(job[name] / unit).toFixed(3)) : "";
      return make(
        "label",
        {},
        label,
        make("input", { name, type: "number", placeholder, ...limits }),
      );
    }),
  );

/** Returns the body of a PATCH, or null if the form changes nothing. @param {FormData} form */
function changeOf(form) {
  const given = Object.entries(AMOUNTS).filter(([name]) => form.get(name));
  if (given.length === 0) return null;
  return Object.fromEntries(
    given.map(([name, [, unit]]) => [name, Math.ceil(Number(form.get(name)) * unit)]),
  );
}

/**
 * The request that requeues a finished job with the form's changes. The job is held until it has
 * them, so that it cannot start with the old values.
 * @param {string} name @param {number} id @param {FormData} form
 */
export function requeueWith(name, id, form) {
  const body = changeOf(form);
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
      (/** @type {FormData} */ form) => [requeueWith(what, id, form)],
    );
  const change = () =>
    propose(
      `Change ${what}?`,
      amountFields(job, kindOf(state) === "running"),
      "Change",
      (/** @type {FormData} */ form) => {
        const body = changeOf(form);
        return body ? [{ name: what, path: `${path}/${id}`, method: "PATCH", body }] : [];
      },
    );
  const text = ended ? "Run again with more" : "Change";
  return make("button", { type: "button", onclick: ended ? rerun : change }, text);
}
