// What is ahead of a pending job, or of one in the form: where it is planned, and the answer of
// `xce why`.
import { ask, get } from "./api.js";
import { make } from "./dom.js";
import { keptFor } from "./lists.js";
import { dateTime, hostLinks, table } from "./parts.js";
import { readPlan } from "./plan.js";
import { count, since, span } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

const KEPT_MS = 10000, // each answer costs the scheduler a simulation
  PATIENCE_MS = 1000;

/** The last answer that has arrived. @type {{ key: string, why: Resource } | null} */
let latest = null;
let wantedKey = "";

const readWhy = keptFor(KEPT_MS, async (/** @type {string} */ key) => {
  wantedKey = key;
  const why = await get(`jobs/${parseInt(key)}/why`).catch((error) => ({ problem: error.message }));
  if (key === wantedKey) latest = { key, why };
});

/** A slow answer does not hold up the page: a later refresh shows it. @param {Resource} job */
async function whyOf(job) {
  const key = `${job.id} ${job.modify_index}`; // an answer ends with the job's next change
  await Promise.race([readWhy(key), new Promise((done) => setTimeout(done, PATIENCE_MS))]);
  return latest?.key === key ? latest.why : null;
}

/** @param {string[]} hosts @param {string} time */
const plannedPlace = (hosts, time) =>
  make(
    "p",
    { id: "planned" },
    "Planned on ",
    hostLinks(hosts),
    ` for ${dateTime(time)}. This may change; see the `,
    make("a", { href: "?view=timeline" }, "timeline"),
    ".",
  );

/** @param {Resource} why */
function answer(why) {
  if (why.problem) return make("p", { class: "quiet" }, `No further details: ${why.problem}`);
  /** @type {Record<string, Resource[]>} */
  const { obstacles, suggestions } = why;
  return [
    why.position && make("p", {}, `Number ${why.position} in line in queue ${why.queue}.`),
    obstacles.length > 0 && [
      make("h3", {}, "In its way"),
      make(
        "ul",
        {},
        obstacles.map(({ reason }) => make("li", {}, reason)),
      ),
    ],
    table(
      "To start sooner",
      ["Change", "Estimated start"],
      suggestions.map((one) => [
        make("code", {}, `${one.option} ${one.value}`),
        dateTime(one.estimated_start_time),
      ]),
    ),
    !why.all_changes_tried &&
      make("p", { class: "quiet" }, "There was no time to try other changes."),
  ];
}

/** Returns what would happen to a submission, and submits nothing. @param {Resource} body */
export async function dryRun(body) {
  const request = { method: "POST", body };
  const why = await ask("/api/v1/submissions/dry-run", request)
    .then((reply) => reply.json())
    .catch((error) => ({ problem: error.message }));
  if (why.problem) return make("p", { class: "problem" }, `The dry run failed: ${why.problem}`);
  const time = why.estimated_start_time,
    wait = -since(time),
    when = wait < 1000 ? "now" : `in about ${span(wait)}, at ${dateTime(time)}`,
    // Links would leave the form.
    hosts = why.hosts?.length > 3 ? count(why.hosts.length, "host") : why.hosts?.join(", ");
  const verdict = time
    ? `It would start ${when}${hosts ? `, on ${hosts}` : ""}.`
    : "It would wait, with no estimated start.";
  return [
    make("p", {}, make("b", {}, verdict), " Nothing was submitted."),
    why.notices?.map((/** @type {string} */ text) => make("p", { class: "problem" }, text)),
    answer(why),
  ];
}

/** Returns two parts of the job's page. @param {Resource} job */
export async function outlookOf(job) {
  if (job.state !== "PENDING") return {};
  const [plan, why] = await Promise.all([readPlan(), whyOf(job)]);
  // The plan is newer, but has only the first jobs in line.
  const start = plan.starts.find((one) => one.job_id === job.id),
    time = start?.start_time ?? why?.estimated_start_time;
  return {
    planned: time && plannedPlace(start?.hosts ?? why?.hosts, time),
    why: why && make("div", { id: "why", key: "why" }, answer(why)),
  };
}
