// Reads the scheduler's plan: where and when the first waiting jobs are expected to run.
import { get } from "./api.js";
import { keptFor } from "./lists.js";

/** @typedef {{ job_id: number, start_time: string, end_time: string, hosts: string[] }} Start */
/** @typedef {{ starts: Start[], more?: boolean, problem?: string }} Plan */

const KEPT_MS = 4000;

/** Without a scheduler the plan is empty, and has a problem. @type {(key?: void) => Promise<Plan>} */
export const readPlan = keptFor(KEPT_MS, () =>
  get("plan").catch((error) => ({ starts: [], problem: error.message })),
);
