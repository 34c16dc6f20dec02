// The cluster at a glance: figures, hosts as a map, queues with their waits, controllers.
import { get } from "./api.js";
import { byId, make, show } from "./dom.js";
import { countHosts, isAway, isInService, powerOf, wrongWith } from "./host_status.js";
import { hostAddress } from "./parts.js";
import { propose } from "./proposal.js";
import { byRack } from "./racks.js";
import { hidesJobs } from "./rights.js";
import { drainWarning, nothingSeen } from "./warnings.js";
import { ago, count, gpusOf, lapse, memory, since, span } from "./words.js";

const NAMED = 40; // so many hosts have room for their names
const WAITS_MS = 10000,
  WAITS_OF = 20; // how often the waits of how many queues are asked for
const sum = (rows, of) => rows.reduce((total, row) => total + of(row), 0);

const LOADS_MS = 15000; // unchanged hosts are transferred again this often, for their load
let loadsRead = 0;

// A page costs the server as much as all hosts, and no cluster has more than fit on this one.
export async function allHosts() {
  const fresh = Date.now() - loadsRead > LOADS_MS;
  if (fresh) loadsRead = Date.now();
  return (await get("hosts?limit=100000", fresh)).hosts;
}

export function showFigures(cluster, hosts) {
  const connected = hosts.filter((host) => !isAway(host)),
    { up, all: counted } = countHosts(hosts);
  const figure = (words, used, all, missing) =>
    make(
      "div",
      { key: words },
      make("dt", {}, words),
      make(
        "dd",
        {},
        used.toLocaleString("en"),
        all !== undefined && make("small", {}, ` of ${all.toLocaleString("en")}`),
        all > 0 && make("span", { class: "level", style: { "--use": used / all } }),
        missing > 0 && make("small", { class: "missing" }, `${missing.toLocaleString("en")} more out of service`),
      ),
    );
  // What is idle on a drained host cannot be used, so it does not count as capacity.
  const inUse = (words, all, used) => {
    const capacity = sum(connected, (host) => (isInService(host) ? all : used)(host)),
      installed = sum(hosts, (host) => (powerOf(host) ? 0 : all(host)));
    return figure(words, sum(connected, used), capacity, installed - capacity);
  };
  show(
    byId("figures"),
    figure("running", cluster.jobs_running),
    figure("pending", cluster.jobs_pending),
    inUse("CPUs in use", (host) => host.cpus, (host) => host.used_cpus),
    sum(hosts, (host) => gpusOf(host.gres)) > 0 &&
      inUse("GPUs in use", (host) => gpusOf(host.gres), (host) => gpusOf(host.used_gres)),
    figure("hosts up", up, counted),
  );
}

// The resource of which a host has the smallest share left.
function scarcest(host) {
  const gib = (mb) => Math.round(mb / 1024);
  return [
    { used: host.used_cpus, all: host.cpus, text: `${host.used_cpus}/${host.cpus} CPUs` },
    {
      used: gpusOf(host.used_gres),
      all: gpusOf(host.gres),
      text: `${gpusOf(host.used_gres)}/${gpusOf(host.gres)} GPUs`,
    },
    {
      used: host.used_memory_mb,
      all: host.memory_mb,
      text: `${gib(host.used_memory_mb)}/${gib(host.memory_mb)} GiB`,
    },
  ]
    .map(({ used, all, text }) => ({ share: all ? used / all : 0, text }))
    .reduce((most, one) => (one.share > most.share ? one : most));
}

// What a host's worker has measured.
const measured = ({ load }) =>
  load
    ? { share: load.cpu_percent / 100, text: `${load.cpu_percent}% busy` }
    : { share: 0, text: "no data" };

let showsLoad = false;

export function showHosts(hosts, chosen) {
  const named = hosts.length <= NAMED,
    hasLoad = hosts.some((host) => host.load),
    useOf = hasLoad && showsLoad ? measured : scarcest;
  const words = (host) =>
    [
      host.name,
      powerOf(host) ?? wrongWith(host),
      `${host.used_cpus} of ${count(host.cpus, "CPU")}`,
      `${memory(host.used_memory_mb)} of ${memory(host.memory_mb)}`,
      gpusOf(host.gres) > 0 && `${gpusOf(host.used_gres)} of ${count(gpusOf(host.gres), "GPU")}`,
      count(host.running_jobs, "job"),
      host.reboot && `reboot ${host.reboot.phase}`,
      host.load && `CPUs ${measured(host).text}`,
    ]
      .filter(Boolean)
      .join(", ");
  const kind = (host) => {
    if (powerOf(host) || isAway(host)) return powerOf(host) ? "changing" : "down";
    if (host.drained || (host.reboot && host.state === "DRAINED")) return "drained";
    return isInService(host) ? "up" : host.fault ? "faulty" : "drained";
  };
  show(
    byId("hosts"),
    byRack(hosts, (host) =>
      make(
        "li",
        { key: host.name },
        make(
          "a",
          {
            href: hostAddress(host.name),
            class: `host ${kind(host)}`,
            title: words(host),
            "aria-label": words(host),
            "aria-current": host.name === chosen ? "true" : null,
            style: { "--use": useOf(host).share },
          },
          named && host.name,
          named && make("small", {}, powerOf(host) ?? useOf(host).text),
        ),
      ),
    ),
  );
  byId("hosts").classList.toggle("small", !named);
  const wrong = hosts.filter(wrongWith);
  show(
    byId("hosts-wrong"),
    wrong
      .slice(0, 8)
      .map((host) =>
        make(
          "li",
          { key: host.name },
          make("a", { href: hostAddress(host.name) }, host.name),
          `: ${wrongWith(host)}`,
        ),
      ),
    wrong.length > 8 && make("li", {}, make("a", { href: "?view=hosts&order=state" }, `and ${wrong.length - 8} more`)),
  );
  const onclick = () => {
    showsLoad = !showsLoad;
    showHosts(hosts, chosen);
  };
  show(
    byId("hosts-note"),
    hosts.length === 0
      ? "No hosts have joined yet. Start the worker (xcecd) on a machine."
      : useOf === measured
        ? "Color shows how busy each host's CPUs are. "
        : "Color shows each host's most allocated resource. ",
    hasLoad &&
      make("button", { type: "button", onclick }, showsLoad ? "Show allocation" : "Show load"),
  );
}

// The buttons that drain, resume or reboot a host.
export function hostActions(host) {
  const path = `hosts/${encodeURIComponent(host.name)}`,
    seen = nothingSeen();
  const drain = () =>
    propose(
      `Drain ${host.name}?`,
      [
        make(
          "p",
          {},
          `The host's ${count(host.running_jobs, "running job")} can finish, but no new jobs will start.`,
        ),
        make(
          "label",
          {},
          "Reason ",
          make("input", { name: "reason", maxlength: 200, autocomplete: "off" }),
        ),
      ],
      "Drain",
      (form) => [
        {
          name: host.name,
          path: `${path}/drain?reason=${encodeURIComponent(form.get("reason"))}&seen_index=${seen.index}`,
        },
      ],
      () => drainWarning(host.name, seen),
    );
  const resume = () =>
    propose(
      `Return ${host.name} to service?`,
      make("p", {}, wrongWith(host)),
      "Resume",
      [{ name: host.name, path: `${path}/resume` }],
    );
  const reboot = () =>
    propose(
      `Reboot ${host.name}?`,
      make("p", {}, "No new jobs will start, and the host reboots when its jobs have ended."),
      "Reboot",
      [{ name: host.name, path: `${path}/reboot` }],
    );
  const cancel = () =>
    propose(
      `Cancel the reboot of ${host.name}?`,
      make("p", {}, "A host that is drained, or whose reboot has failed, stays out of service."),
      "Cancel reboot",
      [{ name: host.name, path: `${path}/cancel_reboot` }],
    );
  const button = (text, onclick) => make("button", { type: "button", onclick }, text);
  const phase = host.reboot?.phase;
  return make(
    "p",
    { class: "actions" },
    host.drained || phase === "failed" ? button("Resume", resume) : button("Drain", drain),
    Boolean(host.can_reboot) && !phase && button("Reboot", reboot),
    (phase === "waiting" || phase === "failed") && button("Cancel reboot", cancel),
  );
}

// How long the first job in each queue has waited. That job may be private.
const waits = { asked: 0, of: new Map() };
async function askWaits(queues) {
  if (hidesJobs() || Date.now() - waits.asked < WAITS_MS) return;
  waits.asked = Date.now();
  await Promise.all(
    queues
      .filter((queue) => queue.pending > 0)
      .slice(0, WAITS_OF)
      .map(async (queue) => {
        const { jobs } = await get(
          `jobs?state=PENDING&limit=1&queue=${encodeURIComponent(queue.name)}`,
        );
        waits.of.set(queue.name, jobs.length ? jobs[0].eligible_time || jobs[0].submit_time : null);
      }),
  );
}

export async function showQueues(queues) {
  await askWaits(queues);
  const limits = (queue) =>
    [
      !queue.open && "closed to submissions",
      !queue.active && "stopped (no new jobs start)",
      queue.max_time_s && `time limit ${span(queue.max_time_s * 1000)}`,
      queue.max_running && `at most ${queue.max_running} running`,
      queue.preemptible && "preemptible",
    ]
      .filter(Boolean)
      .join("; ");
  show(
    byId("queues").tBodies[0],
    queues.map((queue) => {
      const first = queue.pending > 0 && waits.of.get(queue.name);
      return make(
        "tr",
        { key: queue.name, class: queue.open && queue.active ? "" : "is-warn" },
        make(
          "th",
          { scope: "row" },
          make("a", { href: `?queue=${encodeURIComponent(queue.name)}` }, queue.name),
          limits(queue) && make("small", {}, limits(queue)),
        ),
        make("td", { class: "number" }, queue.running.toLocaleString("en")),
        make("td", { class: "number" }, queue.pending.toLocaleString("en")),
        make("td", { class: "number" }, first ? span(since(first)) : "–"),
      );
    }),
  );
}

// What an operator must mend.
export function troubles(cluster) {
  const me = cluster.leader_id === cluster.answered_by;
  return [
    !cluster.scheduler && "No scheduler is active, so no jobs will start.",
    cluster.disk && cluster.disk !== "ok" && `Controller ${cluster.answered_by}: ${cluster.disk}.`,
    ...cluster.nodes
      .filter((node) => me && node.id !== cluster.answered_by && node.connected === false)
      .map((node) => `Controller ${node.id} at ${node.host}:${node.port} is unreachable.`),
    ...(cluster.alarms ?? []).map(
      ({ message, more, remedy }) => `${message}${more ? ` (and ${more} more)` : ""}: ${remedy}`,
    ),
  ].filter(Boolean);
}

export function showControllers(cluster) {
  show(
    byId("controllers"),
    cluster.nodes.map((node) => {
      const answers = node.id === cluster.answered_by,
        behind = answers ? 0 : Math.max(0, cluster.last_index - node.match_index);
      const down = !answers && node.connected === false,
        leads = node.id === cluster.leader_id;
      const words = leads
        ? "primary"
        : down
          ? `unreachable${node.last_contact_ms === null ? "" : ` for ${span(node.last_contact_ms)}`}`
          : behind > 0
            ? `${count(behind, "entry").replace("entrys", "entries")} behind`
            : node.role === "joining"
              ? "joining"
              : "up to date";
      return make(
        "li",
        { key: node.id, class: down ? "down" : leads ? "leads" : "follows" },
        make("b", {}, `Controller ${node.id}`),
        make("span", {}, words),
        make("small", {}, `${node.host}:${node.port}${node.release ? ` · ${node.release}` : ""}`),
      );
    }),
  );
  show(byId("controllers-note"), [
    cluster.last_election_time &&
      `last election ${ago(cluster.last_election_time)}, took ${lapse(cluster.last_election_took_ms)}`,
    cluster.scheduler && `scheduler ${cluster.scheduler}`,
  ]
    .filter(Boolean)
    .join(" · "));
}
