// The timeline page: hosts by rack against time. Only the rows in view exist in the document.
import { make } from "./dom.js";
import { heightOf, inLanes } from "./lanes.js";
import { dateTime, hostAddress, showIn, table } from "./parts.js";
import { racksOf } from "./racks.js";
import { removeButton } from "./reservations.js";
import { hidesJobs } from "./rights.js";
import { outagesOf, privateJobsOf } from "./schedule.js";
import { historyOf, keepRunning, RANGE_HOURS, readHosts, readSchedule } from "./timeline_data.js";
import "./track.js";
import { count } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {import("./schedule.js").Period} Period */
/** @typedef {import("./schedule.js").Span} Span */
/** @typedef {import("./timeline_data.js").Schedule} Schedule */
/** @typedef {{ rack: string, host?: Resource }} Row A host, or else the heading of a rack. */

const MAX_ROWS_IN_VIEW = 24, // of the lowest kind, as in the style sheet
  SPARE_ROWS = 4, // above and below, so that the Tab key always finds a next row
  MAX_LISTED = 200,
  LABEL_PX = 60, // a label that is nearer to the end of the axis would be cut off
  SETTLE_MS = 150;
const WAITING = ""; // in place of a host's name
const LEGEND = {
  running: "running",
  done: "completed",
  failed: "failed",
  killed: "killed",
  waiting: "planned",
  reserved: "reservation",
  outage: "out of service",
};

const view = {
  /** @type {Schedule | null} */
  schedule: null,
  range: "",
  search: "",
  /** @type {string | null} */
  selected: null,
  /** @type {Row[]} */
  rows: [],
  /** What the tracks draw, by host. @type {Map<string, import("./track.js").Shown>} */
  tracks: new Map(),
  /** By host, also for rows out of view, whose heights place the others. @type {Map<string, Period[][]>} */
  lanes: new Map(),
  problem: "",
  timer: 0,
};
const isShown = () => new URLSearchParams(location.search).get("view") === "timeline";

/** Round local times, a few of which fit on the axis. @param {Span} span */
function ticksOf({ from, to }) {
  const most = innerWidth < 700 ? 3 : 9,
    minutes = [10, 30, 60, 180, 360, 720, 1440, 2880, 5760];
  const step = 60e3 * (minutes.find((each) => (to - from) / (each * 60e3) <= most) ?? 10080),
    offset = new Date(from).getTimezoneOffset() * 60e3,
    ticks = [];
  for (let time = Math.ceil((from - offset) / step) * step + offset; time < to; time += step)
    ticks.push(time);
  return ticks;
}

/** @param {Span} span */
function axis(span) {
  /** @param {number} time */
  const place = (time) => (time - span.from) / (span.to - span.from);
  /** @param {Date} time */
  const words = (time) =>
    time.getHours() + time.getMinutes() === 0 || span.to - span.from > 2 * 86400e3
      ? time.toLocaleDateString([], { month: "short", day: "numeric" })
      : time.toLocaleTimeString([], { timeStyle: "short" });
  /** @param {string} tag @param {number} time @param {string} text */
  const label = (tag, time, text) => make(tag, { style: { left: `${100 * place(time)}%` } }, text);
  return make(
    "div",
    { class: "axis", "aria-hidden": "true" },
    ticksOf(span)
      .filter((time) => place(time) < 1 - LABEL_PX / innerWidth)
      .map((time) => label("span", time, words(new Date(time)))),
    label("b", span.now, "now"),
  );
}

/** @param {Schedule} schedule @param {string} name @returns {Period[]} */
const jobsOf = (schedule, name) =>
  name === WAITING
    ? schedule.planned
    : [...(schedule.jobs.get(name) ?? []), ...(schedule.plan.get(name) ?? [])];

/** @param {Schedule} schedule @param {string} name */
function lanesOf(schedule, name) {
  let lanes = view.lanes.get(name);
  if (!lanes) {
    // A reservation has a lane for its label, which jobs would otherwise hide.
    const reserved = name === WAITING ? [] : schedule.reservationsOf(name);
    view.lanes.set(name, (lanes = [...inLanes(jobsOf(schedule, name)), ...inLanes(reserved)]));
  }
  return lanes;
}

/** @param {Schedule} schedule @param {Resource} [host] Without one, the waiting jobs. */
function trackOf(schedule, host) {
  const name = host?.name ?? WAITING,
    { span } = schedule;
  let track = view.tracks.get(name);
  if (!track) {
    const jobs = jobsOf(schedule, name),
      lanes = lanesOf(schedule, name);
    const periods = host
      ? [
          ...(hidesJobs() ? privateJobsOf(host, jobs, span) : []),
          ...outagesOf(host, historyOf(name) ?? [], span),
          ...schedule.reservationsOf(name),
          ...jobs,
        ]
      : jobs;
    view.tracks.set(name, (track = { periods, lanes, span, ticks: ticksOf(span) }));
  }
  return track;
}

/** @param {Period[]} periods */
function summaryOf(periods) {
  /** @param {string} kind */
  const of = (kind) => periods.filter((period) => period.kind === kind).length;
  return [
    count(periods.filter((period) => period.job).length, "job"),
    periods.find((period) => period.kind === "private")?.name,
    of("reserved") > 0 && count(of("reserved"), "reservation"),
    of("outage") > 0 && count(of("outage"), "outage"),
  ]
    .filter(Boolean)
    .join(", ");
}

/** A name and a track. Selecting either lists the track's periods. @param {Schedule} schedule @param {Resource} [host] */
function cells(schedule, host) {
  const name = host?.name ?? WAITING,
    shown = trackOf(schedule, host);
  const select = () => {
    view.selected = name;
    draw();
  };
  /** @param {MouseEvent} event */
  const open = (event) => {
    const job = /** @type {any} */ (event.currentTarget).periodAt(event)?.job;
    select();
    // A finger cannot point at one bar, so on a phone the list is the way to a job.
    if (job && matchMedia("(hover: hover)").matches)
      /** @type {HTMLElement | null} */ (
        document.querySelector(`#periods a[href="?job=${job}"]`)
      )?.click();
  };
  return [
    make(
      "button",
      {
        type: "button",
        title: name,
        "aria-label": `${name || "Waiting"}: ${summaryOf(shown.periods)}`,
        "aria-controls": "periods",
        "aria-pressed": view.selected === name,
        onclick: select,
      },
      name || "Waiting",
    ),
    make("time-track", { "aria-hidden": "true", shown, onclick: open }),
  ];
}

/** The selected row as a table, which a keyboard or a screen reader can use. @param {Schedule} schedule */
function selection(schedule) {
  const host = schedule.hosts.find((one) => one.name === view.selected);
  if (!host && view.selected !== WAITING)
    return make(
      "p",
      { class: "quiet" },
      "Select a row to list its jobs, reservations and outages.",
    );
  const periods = trackOf(schedule, host).periods.toSorted(
    (a, b) => (a.from - b.from) * (host ? -1 : 1),
  );
  /** @param {number} time */
  const at = (time) => dateTime(Number.isFinite(time) ? new Date(time).toISOString() : null);
  return [
    table(
      host ? `On ${host.name}` : "Estimated starts",
      ["What", "Details", "From", "Until"],
      periods
        .slice(0, MAX_LISTED)
        .map(({ kind, name, job, text, from, to }) => [
          job ? make("a", { href: `?job=${job}` }, name) : name,
          [text, kind === "reserved" && removeButton(name)],
          at(from),
          at(to),
        ]),
      "Nothing in this range.",
    ),
    periods.length > MAX_LISTED && make("p", {}, `and ${periods.length - MAX_LISTED} more`),
    host && make("p", {}, make("a", { href: hostAddress(host.name) }, `Open ${host.name}`)),
  ];
}

/** @param {Schedule} schedule */
function findRows(schedule) {
  const search = view.search.trim().toLowerCase();
  const hosts = schedule.hosts.filter((host) =>
    [host.name, host.location ?? ""].some((text) => text.toLowerCase().includes(search)),
  );
  const located = schedule.hosts.some((host) => host.location);
  view.rows = racksOf(hosts).flatMap(([rack, members]) => [
    ...(located ? [{ rack }] : []),
    ...members.map((host) => ({ rack, host })),
  ]);
}

/** @param {string} host @param {boolean} changed @param {Error} [error] */
function onHostRead(host, changed, error) {
  const problem = error ? `Earlier outages or some jobs are missing: ${error.message}` : "";
  if (problem === view.problem && !changed) return;
  view.problem = problem;
  view.tracks.delete(host);
  view.lanes.delete(host);
  draw(false);
}

/** @param {Schedule} schedule @param {boolean} mayRead */
function rowsInView(schedule, mayRead) {
  const tops = [0]; // of each row, and then the end of the last
  for (const [i, { host }] of view.rows.entries())
    tops.push(tops[i] + heightOf(host ? lanesOf(schedule, host.name) : []));
  const scrolled = document.getElementById("tracks")?.scrollTop ?? 0,
    top = tops.findLastIndex((px) => px <= scrolled),
    first = Math.max(0, Math.min(top, view.rows.length - MAX_ROWS_IN_VIEW) - SPARE_ROWS),
    rows = view.rows.slice(first, first + MAX_ROWS_IN_VIEW + 2 * SPARE_ROWS);
  if (mayRead) {
    clearTimeout(view.timer);
    const hosts = rows.flatMap((row) => row.host?.name ?? []);
    if (view.selected && !hosts.includes(view.selected)) hosts.push(view.selected);
    view.timer = window.setTimeout(() => readHosts(schedule, hosts, onHostRead), SETTLE_MS);
  }
  const items = rows.map(({ rack, host }, i) =>
    make(
      "li",
      {
        key: host ? `host ${host.name}` : `rack ${rack}`,
        class: host ? "track" : "rack",
        style: {
          top: `${tops[first + i]}px`,
          height: `${tops[first + i + 1] - tops[first + i]}px`,
        },
        "aria-posinset": first + i + 1,
        "aria-setsize": view.rows.length,
      },
      host ? cells(schedule, host) : rack || "No location",
    ),
  );
  return make("ul", { "aria-label": "Hosts", style: { height: `${tops.at(-1)}px` } }, items);
}

/** @param {Schedule} schedule */
function controls(schedule) {
  /** @param {Event} event */
  const oninput = (event) => {
    view.search = /** @type {HTMLInputElement} */ (event.target).value;
    findRows(schedule);
    draw();
  };
  const ranges = Object.keys(RANGE_HOURS).map((name) =>
    make(
      "a",
      {
        href: `?${new URLSearchParams({ view: "timeline", over: name })}`,
        "aria-current": name === view.range ? "true" : null,
      },
      name,
    ),
  );
  const search = { type: "search", size: 14, maxlength: 255, value: view.search, oninput };
  return make(
    "div",
    { class: "bar" },
    make("h2", {}, "Timeline"),
    make("label", {}, "Host or rack ", make("input", { id: "track-search", ...search })),
    make("p", { class: "ranges", role: "group", "aria-label": "Time range" }, ranges),
  );
}

function draw(mayRead = true) {
  const { schedule } = view;
  if (!schedule || !isShown()) return;
  const { omissions, unplanned } = schedule;
  const notice = [
    omissions.length > 0 && `The timeline shows ${omissions.join(", and ")}.`,
    view.problem,
  ];
  showIn(
    "job",
    controls(schedule),
    notice.some(Boolean) &&
      make("p", { id: "omissions", class: "advice" }, notice.filter(Boolean).join(" ")),
    make(
      "div",
      { id: "timeline", key: "timeline" },
      make(
        "div",
        { class: "pinned" },
        axis(schedule.span),
        make(
          "div",
          { class: "track", style: { height: `${heightOf(lanesOf(schedule, WAITING))}px` } },
          cells(schedule),
        ),
      ),
      make("div", { id: "tracks", onscroll: () => draw() }, rowsInView(schedule, mayRead)),
      view.rows.length === 0 && make("p", { class: "empty" }, "No host matches."),
    ),
    make(
      "ul",
      { class: "legend", "aria-label": "Colors" },
      Object.entries(LEGEND).map(([kind, words]) => make("li", { class: kind }, words)),
    ),
    unplanned > 0 &&
      make(
        "p",
        { id: "unplanned", class: "quiet" },
        "Waiting without an estimated start in this range: ",
        make("a", { href: "?state=waiting" }, count(unplanned, "job")),
      ),
    make("div", { id: "periods", key: "periods" }, selection(schedule)),
  );
}

/** @param {string | null} wanted */
export async function refreshTimeline(wanted) {
  const range = wanted && Object.hasOwn(RANGE_HOURS, wanted) ? wanted : "6 hours",
    schedule = await readSchedule(range);
  if (!isShown() || new URLSearchParams(location.search).get("over") !== wanted) return;
  document.title = "Timeline – XCE";
  if (schedule !== view.schedule) {
    for (const host of view.tracks.keys())
      if (view.schedule) keepRunning(view.schedule, schedule, host);
    Object.assign(view, { schedule, range, tracks: new Map(), lanes: new Map() });
    findRows(schedule);
  }
  draw();
}
