// Finds jobs by the names that the commands use.
import { firstPages } from "./lists.js";
import { indicesOf } from "./words.js";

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
