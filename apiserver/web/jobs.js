// The list of jobs: one row an array, what runs first. The filter is the address.
import { get } from "./api.js";
import { briefOf, choose, isChosen } from "./choice.js";
import { byId, make, show } from "./dom.js";
import { dateTime } from "./parts.js";
import { mayControl, ownName, visible } from "./rights.js";
import { asks, count, FAILED, kindOf, LIVE, queuesOf, story, WAITING, when } from "./words.js";

const PAGES = 6; // requests for a group at most: a page may be full of the tasks of one array
const PARTS = {
  running: LIVE,
  waiting: WAITING,
  ended: ["COMPLETED", "KILLED", ...FAILED],
  completed: ["COMPLETED"],
  failed: FAILED,
  killed: ["KILLED"],
};
const FILTERS = ["user", "queue", "name", "name_contains", "account", "host", "tag"];
export const PHONE = matchMedia("(max-width: 700px)"); // as in the style sheet
export const CHOICES = ["state", "sort", "from", "to", ...FILTERS];

const listed = { token: null }; // of the next page
const arrays = new Map(); // id: { mark, array }, as of the rows that were seen then

// Lists rows, of each array the first alone. Newest first a page can go on behind the array whose task ended the one before: its ids are in a row.
async function list(path, filter, rows, seen) {
  const found = [];
  let token = filter.get("page_token"),
    total = null;
  for (let page = 0; page < PAGES && found.length < rows; page++) {
    if (token) filter.set("page_token", token);
    const answer = await get(`${path}?${filter}`);
    total ??= answer.total;
    for (const job of answer.jobs) {
      const id = job.array_id || job.id;
      if (seen.has(id)) {
        seen.get(id).rows.push(job);
        continue;
      }
      const row = { id, job, rows: [job] };
      seen.set(id, row);
      found.push(row);
    }
    const last = answer.jobs.at(-1);
    token = answer.next_page_token;
    if (!token) break;
    if (last?.array_id && token.startsWith("desc-")) token = `desc-${last.array_id}`;
  }
  return { rows: found, total, token };
}

// A page that ends with the last match still has a token.
async function isLast(path, filter, token) {
  const next = await get(`${path}?${new URLSearchParams({ ...Object.fromEntries(filter), page_token: token, limit: 1 })}`);
  return next.jobs.length === 0 && !next.next_page_token;
}

async function arrayOf(row) {
  if (!row.job.array_id) return;
  const mark = row.rows.map((job) => `${job.id} ${job.modify_index}`).join();
  const known = arrays.get(row.id);
  row.array = known?.mark === mark ? known.array : await get(`arrays/${row.id}`);
  arrays.set(row.id, { mark, array: row.array });
}

// The time zone of the dates is in the address, so that a shared address finds the same jobs.
export function zoneOf(address) {
  try {
    return Intl.DateTimeFormat("en", { timeZone: address.get("zone") ?? undefined }).resolvedOptions().timeZone;
  } catch {
    return "UTC";
  }
}

// The midnight that begins the given day, or a later one. The server refuses what is no date.
function midnight(day, daysLater, timeZone) {
  const utc = Date.parse(`${day}T00:00Z`) + daysLater * 86400e3;
  if (Number.isNaN(utc)) return day;
  const offset = (time) => Date.parse(`${new Date(time).toLocaleString("sv", { timeZone })}Z`) - time;
  return new Date(Math.max(1, utc - offset(utc - offset(utc)) || 1)).toISOString();
}

// The address as a filter of the interface, or null when it lets everything through.
export function filterOf(address) {
  const q = new URLSearchParams(
      FILTERS.map((name) => [name, address.get(name)?.trim()]).filter(([, value]) => value),
    ),
    state = address.get("state");
  if (state) q.set("state", (PARTS[state] || [state]).join());
  if (address.get("from")) q.set("submitted_since", midnight(address.get("from"), 0, zoneOf(address)));
  if (address.get("to")) q.set("submitted_until", midnight(address.get("to"), 1, zoneOf(address)));
  return q.size ? q : null;
}

// On a phone, the user's own jobs come before the cluster's.
async function ownJobs(address) {
  const user = ownName();
  if (!PHONE.matches || !user || CHOICES.some((name) => address.get(name))) return [];
  const seen = new Map(),
    rows = [];
  let more = false;
  for (const [part, most] of [["running", 10], ["waiting", 10], ["ended", 3]]) {
    const q = new URLSearchParams({ user, state: PARTS[part], steps: "none", order: "desc", limit: 2 * most });
    const found = await list("jobs", q, most, seen);
    rows.push(...found.rows.slice(0, most));
    more ||= found.token !== null || found.rows.length > most;
  }
  return [{ part: "mine", rows, more, token: null }];
}

// What the address asks for: parts with a title and rows.
export async function readJobs(address) {
  const state = address.get("state"),
    sort = address.get("sort");
  const parts = state || sort ? [state || "all"] : ["running", "waiting", "ended"];
  const seen = new Map(),
    out = await ownJobs(address);
  for (const part of parts) {
    const alone = parts.length === 1,
      rows = alone ? 100 : part === "running" ? 50 : 15,
      q = filterOf(address) || new URLSearchParams();
    if (part !== "all") q.set("state", (PARTS[part] || [part]).join());
    if (sort) q.set("sort", sort);
    q.set(
      "order",
      (part === "waiting" && !sort) || sort === "name" || sort === "user" ? "asc" : "desc",
    );
    q.set("steps", "none"); // the job's page lists them
    q.set("limit", alone ? 100 : rows * 2);
    if (alone && address.get("page_token")) q.set("page_token", address.get("page_token"));
    // Sorting the archive would read all of it.
    const ended = part === "all" ? [true] : q.get("state").split(",").map((one) => !/^(active|pending|held|starting|running|suspended)$/i.test(one)),
      archived = !sort && filterOf(address) !== null && ended.every(Boolean),
      path = archived ? "history" : "jobs";
    const found = await list(path, q, rows, seen);
    if (alone && !sort && found.token && (await isLast(path, q, found.token))) found.token = null;
    out.push({
      part,
      ...found,
      total: archived ? 0 : found.total, // of the archive, only this page is counted
      omitsArchive: alone && !archived && !address.get("tag") && ended.some(Boolean),
      rows: alone ? found.rows : found.rows.slice(0, rows),
      more: !alone && (found.token !== null || found.rows.length > rows),
    });
  }
  const shown = out.flatMap((part) => part.rows);
  await Promise.all(shown.map(arrayOf));
  for (const id of arrays.keys()) if (!shown.some((row) => row.id === id)) arrays.delete(id);
  return out;
}

function progress(array) {
  const parts = { done: 0, failed: 0, killed: 0, running: 0, waiting: 0 };
  for (const [state, n] of Object.entries(array.states)) parts[kindOf(state)] += n;
  const words = Object.entries(parts)
    .filter(([, n]) => n > 0)
    .map(([kind, n]) => `${n.toLocaleString("en")} ${kind.replace("waiting", "pending")}`)
    .join(", ");
  return make(
    "span",
    { class: "progress" },
    make(
      "span",
      { class: "stack", "aria-hidden": "true" },
      Object.entries(parts).map(
        ([kind, n]) => n > 0 && make("i", { class: kind, style: { flexGrow: n } }),
      ),
    ),
    words,
  );
}

function rowOf({ id, job, array }, part, zone) {
  const state = array ? array.state : job.state;
  return make(
    "tr",
    { key: `${part} ${id}` },
    make(
      "td",
      { class: "what" },
      make("input", {
        type: "checkbox",
        "aria-label": `Select ${job.name || "job"} ${id}`,
        checked: isChosen(id),
        disabled: !mayControl(job.user, job.account),
        onchange: (event) => choose(briefOf(job), event.target.checked),
      }),
      make(
        "a",
        { href: array ? `?array=${id}` : `?job=${id}`, "data-row": id },
        make("b", {}, job.name || "no name"),
        ` ${id}`,
      ),
      make(
        "small",
        {},
        array ? `array of ${count(array.tasks, "task")}; task ${job.array_index}: ${asks(job)}` : asks(job),
      ),
    ),
    make("td", { class: "who" }, job.user, make("small", {}, queuesOf(job))),
    make("td", {}, make("span", { class: `state ${kindOf(state)}` }, state.toLowerCase())),
    make(
      "td",
      { class: "why" },
      array && progress(array),
      array && job.hosts.length ? "" : story(job),
    ),
    make(
      "td",
      { class: "when", title: `submitted ${dateTime(job.submit_time)}` },
      when(array || job),
      zone && make("small", {}, new Date(job.submit_time).toLocaleString("sv", { timeZone: zone }).slice(0, 16)),
    ),
  );
}

const TITLES = {
  mine: "My jobs",
  running: "Running",
  waiting: "Pending",
  ended: "Finished",
  completed: "Completed",
  failed: "Failed",
  killed: "Killed",
  all: "All jobs",
};
// An array is one row, but the figures above the list count each of its tasks.
function rowWords(rows) {
  const arrays = rows.filter((row) => row.array).length;
  if (arrays === 0) return String(rows.length);
  return [rows.length > arrays && count(rows.length - arrays, "job"), count(arrays, "array")].filter(Boolean).join(" and ");
}
const totalWords = ({ rows, total, more, token }) =>
  !more && !token
    ? rowWords(rows)
    : total > rows.length
      ? `${rows.length} of ${total.toLocaleString("en")}`
      : `${rows.length} so far`; // a search is not counted in full

export function showJobs(parts, address) {
  const alone = parts.length === 1,
    filtered = CHOICES.some((name) => address.get(name)),
    zone = (address.get("from") || address.get("to")) && zoneOf(address);
  show(
    byId("jobs-note"),
    zone && `Times of submission are in the time zone ${zone}. `,
    parts.some((part) => part.omitsArchive) &&
      'Archived jobs are not searched. To include them, choose the order "running first".',
  );
  const more = (part) => {
    const q = new URLSearchParams(address);
    if (part === "mine") q.set("user", ownName());
    else q.set("state", part);
    return `?${q}`;
  };
  const body = parts.flatMap((part) => [
    (alone || part.rows.length > 0 || part.more) &&
      make(
        "tr",
        { key: part.part, class: "part" },
        make(
          "th",
          { scope: "rowgroup", colspan: 5 },
          TITLES[part.part] || part.part.toLowerCase(),
          make("small", {}, part.part !== "mine" && totalWords(part)),
          part.more && make("a", { href: more(part.part) }, "all"),
        ),
      ),
    ...part.rows.map((row) => rowOf(row, part.part, zone)),
  ]);
  if (parts.every((part) => part.rows.length === 0 && !part.token))
    body.push(
      make(
        "tr",
        {},
        make(
          "td",
          { colspan: 5, class: "empty" },
          filtered ? "No job matches." : `No ${visible("jobs")} yet. Submit one: xce submit script.sh`,
        ),
      ),
    );
  show(byId("jobs").tBodies[0], body);
  listed.token = alone ? parts[0].token : null;
  byId("pager").hidden = !listed.token && !address.get("page_token");
  byId("first-page").disabled = !address.get("page_token");
  byId("next-page").disabled = !listed.token;
}
export const nextPage = () => listed.token;
