// Finds jobs by the names that the commands use, and finds out whether they are archived.
import { get } from "./api.js";
import { make } from "./dom.js";
import { firstPages } from "./lists.js";
import { indicesOf } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

const PAGES = 100;

/** @param {string} text */
const notFound = (text) => Object.assign(new Error(text), { status: 404 });

/** The ID of a job such as "17", or of a task such as "4_5" or "4[5]". @param {string} text */
export async function idOf(text) {
  const [, id, index] = /^([1-9]\d{0,14})(?:[_[](\d+)\]?)?$/.exec(text.trim()) ?? [];
  if (!id) throw notFound(`"${text}" is not a job ID, such as 17, or a task, such as 4_5`);
  if (!index) return Number(id);
  const { jobs } = await firstPages(`jobs?array_id=${id}`, ["id", "array_index", "indices"], PAGES);
  for (const job of jobs) {
    const at = [...indicesOf(job)].indexOf(Number(index));
    if (at >= 0) return job.id + at;
  }
  throw notFound(`there is no task ${id}_${index}`);
}

/**
 * A job does not say so itself. A list that names no job or array omits archived jobs, so this
 * checks whether such a list has the job.
 * @param {Resource} job
 */
export async function isArchived({ id, end_time }) {
  if (!end_time) return false;
  const { jobs } = await get(`jobs?order=desc&page_token=desc-${id + 1}&limit=1&fields=id,tasks`);
  return !jobs.some((/** @type {Resource} */ row) => id < row.id + Math.max(1, row.tasks));
}

/** Stands in place of the buttons. @param {number} id Of a job or an array. */
export const archivedNote = (id) =>
  make(
    "p",
    { id: "archived", class: "quiet" },
    "It is archived, and cannot be requeued. To run a copy, use ",
    make("code", {}, `xce requeue --resubmit ${id}`),
  );
