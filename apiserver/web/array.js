// The page of an array: a grid of its tasks.
import { actions } from "./actions.js";
import { get } from "./api.js";
import { failureTable, taskCharts, taskTable } from "./array_tasks.js";
import { byId, make, show } from "./dom.js";
import { commandLine, facts, scriptOf, tagLinks } from "./parts.js";
import { proposeRerun, resizeButton } from "./resize.js";
import { mayControl } from "./rights.js";
import { sheetOf } from "./sheet.js";
import { ago, asks, count, FAILED, indicesOf, kindOf, taskStates } from "./words.js";

const CELLS = 5000; // tasks that are shown
let latest = null; // what was read last

async function cellsOf(id, filter = "") {
  const cells = [];
  for (let token = ""; token !== null && cells.length < CELLS;) {
    const page = await get(
      `jobs?array_id=${id}&limit=1000${filter}${token && `&page_token=${encodeURIComponent(token)}`}`,
    );
    for (const job of page.jobs) {
      let task = job.id;
      for (const index of indicesOf(job)) {
        if (cells.length >= CELLS) break;
        if (Number.isInteger(index)) cells.push({ id: task++, index, state: job.state, job });
      }
    }
    token = page.next_page_token;
  }
  return cells.sort((a, b) => a.index - b.index);
}

// One stop of the Tab key; the arrows move inside.
function moveInGrid(event) {
  const cells = [...event.currentTarget.querySelectorAll("a")],
    at = cells.indexOf(document.activeElement);
  const row = cells.findIndex((cell) => cell.offsetTop > cells[0].offsetTop);
  const step = { ArrowRight: 1, ArrowLeft: -1, ArrowDown: row, ArrowUp: -row }[event.key];
  if (!step || !cells[at + step]) return;
  event.preventDefault();
  cells[at].tabIndex = -1;
  cells[at + step].tabIndex = 0;
  cells[at + step].focus();
}

function requeueFailed(id, cells) {
  const ask = () =>
    proposeRerun(
      `Requeue the failed tasks of array ${id}?`, // without their number: it also names the draft
      make("p", {}, "The failed tasks start again from the beginning. The other tasks are not affected."),
      "Requeue",
      { arrays: [id], states: FAILED },
      cells[0].job,
    );
  return make("button", { type: "button", onclick: ask }, "Requeue failed tasks");
}

export async function refreshArray(id) {
  const [array, cells] = await Promise.all([get(`arrays/${id}`), cellsOf(id)]);
  const first = cells.length > 0 ? await get(`jobs/${cells[0].id}`) : null,
    failedTasks = FAILED.reduce((sum, state) => sum + (array.states[state] || 0), 0),
    failed =
      failedTasks > 0 && array.tasks > cells.length
        ? await cellsOf(id, `&state=${FAILED.join()}`)
        : cells.filter((cell) => FAILED.includes(cell.state));
  if (!isShown(id)) return;
  latest = { id, array, cells, first, failed };
  draw();
}

// A change or a requeue can give some tasks another request.
function requestsOf(cells) {
  const groups = [...Map.groupBy(cells, (cell) => asks(cell.job))];
  return groups.map(([words, own]) => make("div", {}, words, groups.length > 1 && ` (${count(own.length, "task")})`));
}

const isShown = (id) => new URLSearchParams(location.search).get("array") === String(id);

function draw() {
  const { id, array, cells, first, failed } = latest;
  if (!isShown(id)) return;
  const states = taskStates(array),
    sheet = sheetOf(first),
    waiting = cells.find((cell) => kindOf(cell.state) === "waiting");
  const current =
    byId("job").querySelector(".cells a[tabindex='0']")?.dataset.key || String(cells[0]?.id);
  document.title = `${array.state.toLowerCase()}: ${array.name || "array"} ${id} – XCE`;
  show(
    byId("job"),
    make(
      "h2",
      {},
      array.name || "no name",
      make("small", {}, ` array ${id}`),
      make("span", { class: `state ${kindOf(array.state)}` }, array.state.toLowerCase()),
    ),
    make(
      "p",
      { class: "story" },
      `${count(array.tasks, "task")}: ${states}${array.limit ? `; at most ${array.limit} run at once` : ""}`,
    ),
    mayControl(array.user, first?.account) && actions(
      Object.keys(array.states),
      id,
      {
        title: `array ${id}`,
        touches: `All ${count(array.tasks, "task")} of ${array.user}'s array ${array.name || id} (${states}).`,
      },
      "arrays",
      first && resizeButton(waiting?.job ?? first, waiting?.state ?? array.state, "arrays", id),
    ),
    make(
      "div",
      {
        class: "cells",
        role: "group",
        "aria-label": "Tasks; use the arrow keys to move",
        onkeydown: moveInGrid,
      },
      cells.map((cell) => {
        const words = `task ${cell.index}${sheet ? ` (${sheet.nameOf(cell.index)})` : ""}: ${cell.state.toLowerCase()}${cell.job.end_time && cell.job.explanation ? `, ${cell.job.explanation}` : ""}`;
        return make("a", {
          key: cell.id,
          "data-key": cell.id,
          href: `?job=${cell.id}`,
          class: kindOf(cell.state),
          title: words,
          "aria-label": words,
          tabindex: String(cell.id) === current ? 0 : -1,
        });
      }),
    ),
    array.tasks > cells.length &&
      make(
        "p",
        { class: "quiet" },
        `Showing the first ${count(cells.length, "task")} of ${array.tasks.toLocaleString("en")}.`,
      ),
    taskCharts(cells),
    failureTable(array, failed, sheet, draw),
    failed.length > 0 &&
      mayControl(array.user, first?.account) &&
      make("p", { class: "actions" }, requeueFailed(id, failed)),
    facts([
      ["User", array.user],
      ["Queue", array.queue],
      ["Tags", first && tagLinks(first)],
      ["Submitted", ago(array.submit_time)],
      ["Request per task", requestsOf(cells)],
      ["Command", !first?.script && commandLine(first?.args || [])],
    ]),
    scriptOf(first),
    taskTable(array, cells, failed, sheet, draw),
  );
}
