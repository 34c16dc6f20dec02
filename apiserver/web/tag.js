// The page of a tag: its jobs as stages, each a grid like that of an array.
import { byId, make, show } from "./dom.js";
import { proposeJobChange } from "./job_change.js";
import { firstPages, groupBy } from "./lists.js";
import { table } from "./parts.js";
import { mayControl, ownName } from "./rights.js";
import { count, FAILED, indicesOf, kindOf, taskStates } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

const PAGES = 5,
  MAX_CELLS = 1000, // of one stage
  MAX_STAGES = 50,
  MAX_FAILURES = 100,
  UNSUCCESSFUL = [...FAILED, "KILLED"],
  FIELDS = ["id", "name", "state", "tasks", "array_id", "array_index", "indices", "explanation"];

/** @param {Resource[]} jobs @returns {Record<string, number>} */
function statesOf(jobs) {
  /** @type {Record<string, number>} */
  const states = {};
  for (const job of jobs) states[job.state] = (states[job.state] ?? 0) + job.tasks;
  return states;
}

/** @param {Resource} job */
const labelOf = (job) =>
  job.array_id ? `${job.array_id}[${job.indices ?? job.array_index}]` : job.id;

/** @param {Resource[]} jobs */
function cellsOf(jobs) {
  const cells = [];
  for (const job of jobs) {
    let id = job.id;
    for (const index of job.array_id ? indicesOf(job) : [null]) {
      if (cells.length === MAX_CELLS) return cells;
      const words = `${job.array_id ? `task ${index}` : `job ${id}`}: ${job.state.toLowerCase()}`,
        look = { class: kindOf(job.state), title: words, "aria-label": words, tabindex: -1 };
      cells.push(make("a", { key: id, href: `?job=${id++}`, ...look }));
    }
  }
  return cells;
}

/** An array, or the single jobs of one name. @param {Resource[]} jobs */
function stage(jobs) {
  const [{ id, name, array_id }] = jobs,
    link = array_id && make("a", { href: `?array=${array_id}` }, `array ${array_id}`);
  return make(
    "div",
    { key: id },
    make(
      "h3",
      {},
      name || "no name",
      " ",
      make("small", {}, link, link && ": ", taskStates({ states: statesOf(jobs) })),
    ),
    make("div", { class: "cells", role: "group", "aria-label": name || "no name" }, cellsOf(jobs)),
  );
}

/** @param {string} tag @param {string} user @param {string[]} states Of its jobs. */
function buttons(tag, user, states) {
  /** @param {string} verb @param {string} which @param {Resource} body */
  const button = (verb, which, body) => {
    const onclick = () =>
      proposeJobChange(`${verb} the ${which} of ${tag}?`, null, verb, () => [
        { ...body, tags: [tag], user },
      ]);
    const look = body.action === "kill" && "danger";
    return make("button", { type: "button", class: look, onclick }, `${verb} ${which}`);
  };
  return make(
    "p",
    { class: "actions" },
    states.some((state) => UNSUCCESSFUL.includes(state)) &&
      button("Requeue", "failed jobs", { action: "requeue", states: UNSUCCESSFUL }),
    states.some((state) => ["waiting", "running"].includes(kindOf(state))) &&
      button("Kill", "unfinished jobs", { action: "kill" }),
  );
}

/** @param {URLSearchParams} address Has the tag, and whose jobs are meant. */
export async function refreshTag(address) {
  const tag = address.get("tag") ?? "",
    user = address.get("user") ?? ownName() ?? "",
    query = new URLSearchParams({ tag, user }),
    // To the server, an empty tag is no filter.
    { jobs, more } = await firstPages(`jobs?${query}`, FIELDS, tag ? PAGES : 0);
  if (new URLSearchParams(location.search).toString() !== address.toString()) return;
  const states = statesOf(jobs),
    total = Object.values(states).reduce((sum, n) => sum + n, 0),
    stages = [...groupBy(jobs, (job) => job.array_id || job.name).values()],
    failed = jobs.filter((job) => FAILED.includes(job.state));
  document.title = `tag ${tag} – XCE`;
  show(
    byId("job"),
    make("h2", {}, tag, make("small", {}, ` tag of ${user}'s jobs`)),
    make(
      "p",
      { class: "story" },
      total ? `${count(total, "job")}: ${taskStates({ states })}` : "No job has this tag.",
    ),
    more &&
      make(
        "p",
        { class: "quiet" },
        "It has more jobs than this page counts. The buttons cover all of them.",
      ),
    mayControl(user) &&
      buttons(tag, user, more ? [...UNSUCCESSFUL, "RUNNING"] : Object.keys(states)),
    stages.slice(0, MAX_STAGES).map(stage),
    stages.length > MAX_STAGES &&
      make("p", { class: "quiet" }, `Showing ${MAX_STAGES} of ${stages.length} stages.`),
    table(
      "Failures",
      ["Job", "Name", "Reason"],
      failed
        .slice(0, MAX_FAILURES)
        .map((job) => [
          make("a", { href: `?job=${job.id}` }, labelOf(job)),
          job.name,
          job.explanation,
        ]),
    ),
    make("p", {}, make("a", { href: `?${query}` }, "List all of these jobs")),
  );
}
