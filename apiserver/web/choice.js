// Rows that are chosen, and what is done to all of them. The list is frozen when the question is asked: what comes later is not touched.
import { VERBS } from "./actions.js";
import { get } from "./api.js";
import { propose } from "./changes.js";
import { byId, make, show } from "./dom.js";
import { mayControl } from "./rights.js";
import { count } from "./words.js";

const MOST = 10000,
  NAMED = 12;
const OFFERED = ["hold", "release", "requeue", "kill"];
const chosen = new Map(); // by id of the job or array: { id, name, user, state, array }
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

function ask(action) {
  const rows = [...chosen.values()],
    arrays = rows.filter((row) => row.array),
    states = {};
  for (const row of rows) states[row.state] = (states[row.state] || 0) + 1;
  const users = [...new Set(rows.map((row) => row.user))];
  const what = [
    make(
      "p",
      {},
      `${count(rows.length - arrays.length, "job")}${arrays.length ? ` and ${count(arrays.length, "array")} (all unfinished tasks)` : ""}`,
      `, owned by ${users.slice(0, 5).join(", ")}${users.length > 5 ? " and others" : ""}.`,
    ),
    make(
      "p",
      {},
      `Job states at the time you selected them: ${Object.entries(states)
        .map(([state, n]) => `${n.toLocaleString("en")} ${state.toLowerCase()}`)
        .join(", ")}.`,
    ),
    make(
      "ul",
      {},
      rows.slice(0, NAMED).map((row) => make("li", {}, `${row.name || "no name"} ${row.id}`)),
      rows.length > NAMED &&
        make("li", {}, `and ${count(rows.length - NAMED, "more").replace("mores", "more")}`),
    ),
    make("p", { class: "quiet" }, "Jobs that are submitted later are not affected."),
  ];
  propose(`${VERBS[action]} ${count(rows.length, "row")}?`, what, VERBS[action], () => {
    chooseNone();
    return rows.map((row) => ({
      name: `${row.id}`,
      path: `${row.array ? "arrays" : "jobs"}/${row.id}/${action}`,
    }));
  });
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
      button(VERBS[action], () => ask(action), { class: action === "kill" ? "danger" : "" }),
    ),
    filter && button("Select all matching", all, { disabled: busy }),
    button("Clear selection", chooseNone),
    make("span", { class: "quiet" }, note),
  );
}
