// Rows that are chosen, and what is done to all of them. The list is frozen when the question is asked: what comes later is not touched.
import { VERBS } from "./actions.js";
import { get } from "./api.js";
import { byId, make, show } from "./dom.js";
import { proposeJobChange } from "./job_change.js";
import { firstPages } from "./lists.js";
import { mayControl } from "./rights.js";
import { count, indicesOf, WAITING } from "./words.js";

const MOST = 10000,
  NAMED = 12,
  ROWS_AT_ONCE = 2000; // that the controllers take, except in a requeue
const OFFERED = ["hold", "release", "requeue", "kill"];
const chosen = new Map(); // by id of the job or array: { id, name, user, state, array, filter }
let changed = () => {};
export const whenChosen = (listener) => {
  changed = listener;
};
export const isChosen = (id) => chosen.has(id);

export function choose(row, on) {
  if (on) chosen.set(row.id, row);
  else chosen.delete(row.id);
  showChoice();
}

function chooseNone() {
  chosen.clear();
  for (const box of byId("jobs").querySelectorAll("input")) box.checked = false;
  showChoice();
}

export const briefOf = (job) => ({
  id: job.array_id || job.id,
  name: job.name,
  user: job.user,
  state: job.state,
  array: Boolean(job.array_id),
  filter: String(filterOf() ?? ""),
});

// All that match the address, an array as one.
async function chooseAll(filter, note) {
  filter.set("limit", 1000);
  filter.set("order", "desc");
  for (let token = ""; token !== null && chosen.size < MOST;) {
    if (token) filter.set("page_token", token);
    const page = await get(`jobs?${filter}`);
    for (const job of page.jobs)
      if (chosen.size < MOST && mayControl(job.user, job.account) && !chosen.has(job.array_id || job.id))
        chosen.set(job.array_id || job.id, briefOf(job));
    token = page.next_page_token;
    const last = page.jobs.at(-1);
    if (token && last?.array_id) token = `desc-${last.array_id}`;
    note(`${count(chosen.size, "row")} selected so far`);
  }
  showChoice();
  changed();
}

// A requeue of a whole array would also run its completed tasks again. So a row stands for those of its tasks that
// the list was filtered for, and that do not wait.
async function tasksOf(row) {
  if (!row.array) return [row];
  const fields = ["id", "state", "array_index", "indices"],
    { jobs } = await firstPages(`jobs?array_id=${row.id}&${row.filter}`, fields, MOST / 1000 + 1);
  return jobs
    .filter((job) => !WAITING.includes(job.state))
    .flatMap((job) =>
      [...indicesOf(job)].map((index, i) => ({ ...row, id: job.id + i, label: `${row.id}_${index}`, state: job.state, array: false })),
    );
}

async function ask(action) {
  let rows = [...chosen.values()];
  const requeues = action === "requeue";
  if (requeues) {
    const all = [];
    for (const row of rows) all.push(await tasksOf(row));
    rows = all.flat();
    if (rows.length > MOST) throw new Error(`more than ${count(MOST, "job")}; use xce requeue`);
    if (rows.length === 0) throw new Error("none of the selected tasks has started");
  }
  const arrays = rows.filter((row) => row.array),
    states = {};
  for (const row of rows) if (!row.array) states[row.state] = (states[row.state] || 0) + 1;
  const users = [...new Set(rows.map((row) => row.user))];
  const what = [
    make(
      "p",
      {},
      `${count(rows.length - arrays.length, "job")}${arrays.length ? ` and ${count(arrays.length, "array")} (all unfinished tasks)` : ""}`,
      `, owned by ${users.slice(0, 5).join(", ")}${users.length > 5 ? " and others" : ""}.`,
    ),
    rows.length > arrays.length && make(
      "p",
      {},
      `Job states at the time you selected them: ${Object.entries(states)
        .map(([state, n]) => `${n.toLocaleString("en")} ${state.toLowerCase()}`)
        .join(", ")}.`,
    ),
    make(
      "ul",
      {},
      rows.slice(0, NAMED).map((row) => make("li", {}, `${row.name || "no name"} ${row.label ?? row.id}`)),
      rows.length > NAMED &&
        make("li", {}, `and ${count(rows.length - NAMED, "more").replace("mores", "more")}`),
    ),
    make("p", { class: "quiet" }, "Jobs that are submitted later are not affected."),
  ];
  const bodies = [];
  for (let at = 0, size = requeues ? MOST : ROWS_AT_ONCE; at < rows.length; at += size) {
    const idsOf = (array) => rows.slice(at, at + size).filter((row) => row.array === array).map((row) => row.id);
    bodies.push({ action, ids: idsOf(false), arrays: idsOf(true) });
  }
  const title = `${VERBS[action]} ${count(rows.length, requeues ? "job" : "row")}?`;
  proposeJobChange(title, what, VERBS[action], () => bodies, { onSend: chooseNone });
}

let filterOf = () => null; // what the address lists, when it is narrower than everything
export const setFilter = (of) => {
  filterOf = of;
};

export function showChoice(note = "", busy = false) {
  const filter = filterOf();
  const button = (words, onclick, more) =>
    make("button", { type: "button", onclick, ...more }, words);
  const all = () => {
    showChoice("", true);
    chooseAll(filter, (words) => showChoice(words, true)).catch((error) =>
      showChoice(error.message),
    );
  };
  byId("choice").hidden = chosen.size === 0;
  show(
    byId("choice"),
    make("b", {}, `${count(chosen.size, "row")} selected`),
    OFFERED.map((action) =>
      button(VERBS[action], () => ask(action).catch((error) => showChoice(error.message)), { class: action === "kill" ? "danger" : "" }),
    ),
    filter && button("Select all matching", all, { disabled: busy }),
    button("Clear selection", chooseNone),
    make("span", { class: "quiet" }, note),
  );
}
