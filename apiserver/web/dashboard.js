// The page: asks the REST interface every two seconds and shows what it says. What is shown is in the address, so a view can be bookmarked and sent.
import { get } from "./api.js";
import { resumeChanges } from "./changes.js";
import { setFilter, showChoice, whenChosen } from "./choice.js";
import { showCharts } from "./chart.js";
import {
  allHosts,
  showControllers,
  showFigures,
  showHosts,
  showQueues,
  troubles,
} from "./cluster.js";
import { readCluster } from "./connection.js";
import { byId, make, show } from "./dom.js";
import { claimDrafts } from "./drafts.js";
import { showFreeGpus } from "./free_gpus.js";
import { become, signInReason, signOut, token } from "./identity.js";
import { refreshJob } from "./job.js";
import { idOf } from "./job_ids.js";
import { CHOICES, filterOf, nextPage, PHONE, readJobs, showJobs, zoneOf } from "./jobs.js";
import { showMaintenance } from "./maintenance.js";
import { setWho } from "./rights.js";
import { submit } from "./submit.js";
import { span } from "./words.js";

const EVERY_MS = 2000,
  OLD_MS = 6000,
  REST = 3; // what takes long is asked less often
const state = { lastOk: 0, asking: 0, who: null, problem: "", round: 0, timer: 0, page: "", leader: null };
const address = () => new URLSearchParams(location.search);

// These pages are loaded when they are first opened. A browser does not repeat a failed import.
const load = (file) =>
  import(file).catch(() => {
    throw new Error("this view could not be loaded; reload the page");
  });
const VIEWS = {
  timeline: async (at) => (await load('./timeline.js')).refreshTimeline(at.get('over')),
  usage: async (at) => (await load('./usage.js')).refreshUsage(at.get('over')),
  report: async () => (await load('./report.js')).refreshReport(),
  pools: async () => (await load('./pools.js')).refreshPools(),
  services: async () => (await load('./services.js')).refreshServices(),
  tokens: async () => (await load('./tokens.js')).refreshTokens(),
  tag: async (at) => (await load('./tag.js')).refreshTag(at),
  hosts: async () => Promise.all([(await load('./hosts.js')).refreshHosts(), showMaintenance()]),
  host: async (at) => (await load('./host.js')).refreshHost(at.get('host') || ''),
};

// ---- the round ----
async function read() {
  const at = address(),
    job = at.get("job"),
    array = at.get("array"),
    view = at.get("view");
  const page = [job, array, view, view && at.get("host"), view && at.get("tag")].join();
  if (page !== state.page) {
    show(byId("job"));
    show(byId("job-details"));
    byId("output-part").hidden = true;
    byId("output-search").value = "";
    state.page = page;
  }
  byId("one").hidden = !job && !array && !Object.hasOwn(VIEWS, view);
  byId("cluster").hidden = !byId("one").hidden;
  byId("maintenance").hidden = byId("cluster").hidden && view !== "hosts";
  const cluster = await readCluster();
  state.leader = cluster.leader_id;
  if (Object.hasOwn(VIEWS, view)) return VIEWS[view](at);
  if (job) {
    const id = await idOf(job);
    if (String(id) === job) return refreshJob(id);
    return address().get("job") === job && go(`?job=${id}`, true);
  }
  if (array) return (await load("./array.js")).refreshArray(await idOf(array));
  const [parts, hosts, { queues }] = await Promise.all([
    readJobs(at),
    allHosts(),
    get("queues"),
    showMaintenance(),
    showCharts(at.get("over")).catch((error) => show(byId("failovers"), error.message)),
  ]);
  if (at.toString() !== address().toString()) return null;
  showJobs(parts, at);
  showFigures(cluster, hosts);
  showHosts(hosts, at.get("host"));
  showFreeGpus(hosts);
  showControllers(cluster);
  show(
    byId("troubles"),
    troubles(cluster).map((words) => make("li", {}, words)),
  );
  document.title = `${cluster.jobs_running} running, ${cluster.jobs_pending} pending – XCE`;
  return showQueues(queues);
}

async function refresh() {
  clearTimeout(state.timer);
  const round = ++state.round,
    began = Date.now();
  state.asking ||= began;
  try {
    await (state.who ??= showWho());
    await read();
    state.lastOk = began;
    state.problem = "";
  } catch (error) {
    state.problem = error.status === 401 ? "a token is required" : error.message;
    if (error.status === 401) askForToken();
    if (error.status === 404) {
      state.lastOk = began;
      show(byId("job"), make("p", { class: "empty" }, error.message));
      state.problem = "";
    }
  }
  if (round !== state.round) return; // a newer one is under way
  state.asking = 0;
  showAge();
  if (!document.hidden)
    state.timer = setTimeout(refresh, Math.max(EVERY_MS, REST * (Date.now() - began)));
}

// The page says how old its data is, every second.
function showAge() {
  const age = Date.now() - state.lastOk,
    // Resting after a slow round is no fault.
    stalled = state.asking > 0 && Date.now() - state.asking > OLD_MS,
    old = state.lastOk > 0 && (stalled || (Boolean(state.problem) && age > OLD_MS));
  const words =
    state.lastOk === 0
      ? state.problem || "connecting"
      : old || state.problem
        ? `data is ${span(age)} old: ${state.problem || "waiting for a response"}`
        : `${age > OLD_MS ? `updated ${span(age)} ago` : "live"}${state.leader && !PHONE.matches ? `, controller ${state.leader} is primary` : ""}`;
  if (byId("age").textContent !== words) byId("age").textContent = words;
  byId("age").className = state.problem || old ? "bad" : state.lastOk ? "good" : "";
  document.body.classList.toggle("old", old);
  const news = state.problem ? `The data is out of date: ${state.problem}` : ""; // told once, not every second
  if (byId("news").textContent !== news) byId("news").textContent = news;
}

// ---- the address ----
function go(url, replace = false) {
  history[replace ? "replaceState" : "pushState"](null, "", url);
  showFilter();
  if (!replace) scrollTo(0, 0);
  refresh();
}

function showFilter() {
  const at = address();
  for (const name of CHOICES) {
    const field = byId("filter").elements[name];
    if (!field || field === document.activeElement) continue;
    const wanted = at.get(name) || "";
    if (field.tagName === "SELECT" && ![...field.options].some((option) => option.value === wanted))
      field.append(make("option", { value: wanted }, wanted.toLowerCase())); // only the address can choose it
    field.value = wanted;
  }
  byId("clear").hidden = !CHOICES.some((name) => at.get(name));
  byId("filter-part").open ||= !PHONE.matches;
  byId("filter-words").textContent = CHOICES.filter((name) => at.get(name))
    .map((name) => `${name.replace("_", " ")}: ${at.get(name)}`)
    .join(", ");
  showChoice();
}

function filterChanged() {
  const q = new URLSearchParams([...new FormData(byId("filter"))].filter(([, value]) => value));
  if (address().get("over")) q.set("over", address().get("over"));
  if (q.has("from") || q.has("to")) q.set("zone", zoneOf(address()));
  go(q.size ? `?${q}` : location.pathname, true);
}

document.addEventListener("click", (event) => {
  const link = event.target.closest("a[href^='?'], a[href='/']");
  if (!link || event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey) return;
  event.preventDefault();
  go(link.getAttribute("href"));
});

async function openForm() {
  submit((await get("queues").catch(() => ({ queues: [] }))).queues);
}

// ---- the keyboard ----
const rowLinks = () => [...byId("jobs").querySelectorAll("a[data-row]")];
function move(step) {
  const links = rowLinks(),
    at = links.indexOf(document.activeElement);
  links[at < 0 ? 0 : Math.max(0, Math.min(links.length - 1, at + step))]?.focus();
}
const KEYS = {
  "/": () => {
    byId("filter-part").open = true;
    byId("filter").elements.user.focus();
  },
  j: () => move(1),
  k: () => move(-1),
  n: () => openForm(),
  "?": () => byId("keys").showModal(),
  x: () => document.activeElement.closest("tr")?.querySelector("input")?.click(),
  Escape: () => {
    if (address().size) go("/");
  },
};
document.addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector("dialog[open]"))
    return;
  const typing = event.target.matches("input:not([type=checkbox]), select, textarea");
  if (typing && event.key === "Escape") {
    event.target.blur();
    return;
  }
  if (typing || !KEYS[event.key]) return;
  event.preventDefault();
  KEYS[event.key]();
});

// ---- the rest ----
async function showWho() {
  const who = await get("whoami").catch(() => null);
  setWho(who);
  if (!who) state.who = null; // ask again in the next round
  const role = (who?.role === "user" && who.cluster_role) || who?.role;
  byId("who").textContent = who ? `${who.user}${who.authenticated ? `, ${role}` : ""}` : "";
  byId("my-tokens").hidden = !who?.token_id;
  byId("private").hidden = !who?.hidden?.length;
  byId("private").textContent =
    `Private data: ${who?.hidden?.join(", ")}. Lists, and sums over them, show only what you may see.`;
  byId("submit").hidden = !who || who.role === "viewer";
  document.body.classList.toggle("viewer", who?.role === "viewer");
  if (!who) return;
  claimDrafts(who.user);
  byId("mine").href = `?user=${encodeURIComponent(who.user)}`;
  byId("mine").hidden = false;
}

function askForToken() {
  if (token || document.querySelector("dialog[open]")) return;
  if (signInReason) byId("login-why").textContent = `You are signed out: ${signInReason}.`;
  byId("login").showModal();
  fetch("/auth/offered").then((answer) => (byId("sign-on").hidden = answer.status !== 204));
}
byId("login-form").addEventListener("submit", () => become(byId("login-token").value.trim()));
byId("sign-out").hidden = !token;
byId("sign-out").addEventListener("click", signOut);
byId("find").addEventListener("submit", (event) => {
  event.preventDefault();
  go(`?job=${encodeURIComponent(event.target.elements.job.value.trim())}`);
});
byId("filter").addEventListener("submit", (event) => event.preventDefault());
byId("filter").addEventListener("input", filterChanged);
byId("next-page").addEventListener("click", () => {
  const q = address();
  q.set("page_token", nextPage());
  go(`?${q}`);
});
byId("first-page").addEventListener("click", () => {
  const q = address();
  q.delete("page_token");
  go(`?${q}`);
});
byId("submit").addEventListener("click", () => openForm());
byId("output-stream").addEventListener("change", refresh);
window.addEventListener("popstate", () => {
  showFilter();
  refresh();
});
document.addEventListener("visibilitychange", () => {
  if (!document.hidden) refresh();
});
PHONE.addEventListener("change", () => {
  showFilter();
  refresh();
});
whenChosen(refresh);
setFilter(() => filterOf(address()));
setInterval(showAge, 1000);
showFilter();
resumeChanges((change, answer) => {
  if (answer?.id && change.requests[0].body && !change.requests[0].method)
    go(answer.array_id ? `?array=${answer.array_id}` : `?job=${answer.id}`); // a submission
  else refresh();
});
refresh();
