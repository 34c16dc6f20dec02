// The page of a host: its resources, GPUs, jobs, failures and status history.
import { get } from "./api.js";
import { hostActions } from "./cluster.js";
import { make } from "./dom.js";
import {
  isAway,
  isInService,
  powerOf,
  reasonsOf,
  stateOf,
  statusHistory,
  wrongWith,
} from "./host_status.js";
import { badge, dateTime, facts, jobLink, level, showIn, table } from "./parts.js";
import { hidesJobs, may, visible } from "./rights.js";
import { ago, asks, FAILED, gpusOf, isGpu, LIVE, memory, story, when } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

/** @param {number} used @param {number} total */
const numberOf = (used, total) => `${used} of ${total}`;
/** @param {number} used @param {number} total */
const memoryOf = (used, total) => `${memory(used)} of ${memory(total)}`;

/** @param {Resource} host */
function resources(host) {
  const { load } = host;
  /** @type {[string, number, number, (used: number, total: number) => string][]} */
  const rows = [
    ["CPUs allocated", host.used_cpus, host.cpus, numberOf],
    ["Memory allocated", host.used_memory_mb, host.memory_mb, memoryOf],
    ["GPUs allocated", gpusOf(host.used_gres), gpusOf(host.gres), numberOf],
    ["CPUs busy", load?.cpu_percent, load ? 100 : 0, (used) => `${used}%`],
    ["Memory in use", load?.used_memory_mb, load?.total_memory_mb, memoryOf],
  ];
  return make(
    "dl",
    { class: "used", "aria-label": "Allocation and load" },
    rows
      .filter(([, , total]) => total > 0)
      .map(([name, used, total, text]) =>
        make(
          "div",
          {},
          make("dt", {}, name),
          make("dd", {}, text(used, total), level(used / total)),
        ),
      ),
  );
}

/** One row per GPU. Those of a host that reports no devices are numbered from 0. @param {Resource} host @param {Resource[]} jobs */
function gpuRows(host, jobs, complete = true) {
  /** @type {Map<number, [Resource, number | null][]>} */
  const holders = new Map();
  for (const job of jobs) {
    const held = job.allocations?.find((/** @type {Resource} */ one) => one.host === host.name);
    for (const [name, indices] of Object.entries(held?.gres_indices || {}))
      for (const index of isGpu(name) ? indices : [])
        holders.set(index, [...(holders.get(index) ?? []), [job, held.gpu_fraction]]);
  }
  const unused = !isInService(host) ? "unavailable" : complete ? "free" : "unknown";
  /** @param {number} number @param {string} otherwise */
  const row = (number, otherwise) => {
    const shares = holders.get(number);
    const links = shares?.map(([job, part]) =>
      make("div", {}, jobLink(job), part ? ` (${part})` : ""),
    );
    return [number, links ?? otherwise, shares?.map(([job]) => make("div", {}, job.user))];
  };
  if (!host.hardware?.gpus.length)
    return Array.from({ length: Math.min(256, gpusOf(host.gres)) }, (_, n) => row(n, unused));
  return host.hardware.gpus.map((/** @type {Resource} */ gpu) => [
    ...row(
      gpu.number,
      gpu.fault || gpu.warning ? "out of service" : gpu.resource ? unused : "not offered",
    ),
    gpu.fault || (gpu.warning ? `draining: ${gpu.warning}` : "ok"),
    gpu.model,
    gpu.memory_mb > 0 && memory(gpu.memory_mb),
    gpu.pci_address,
    numaNode(gpu),
    gpu.peers.join(", "),
    gpu.uuid,
  ]);
}

const GPU_DETAILS = ["Health", "Model", "Memory", "PCI address", "NUMA node", "Peers", "UUID"];

/** @param {Resource} device */
const numaNode = (device) => (device.numa_node < 0 ? "" : String(device.numa_node));

/** @param {string} name */
export async function refreshHost(name) {
  const host = encodeURIComponent(name);
  const [one, running, failed, history] = await Promise.all([
    get(`hosts/${host}`, true),
    get(`jobs?host=${host}&state=${LIVE.join()}&limit=1000`),
    get(`jobs?host=${host}&state=${FAILED.join()}&order=desc&limit=20`),
    get(`hosts/${host}/history`).catch((error) => ({ periods: [], error: error.message })),
  ]);
  if (new URLSearchParams(location.search).get("host") !== name) return;
  /** @type {Resource[]} */
  const jobs = running.jobs.filter((/** @type {Resource} */ job) => !job.step_of);
  const enforced = Object.entries(one.enforces || {}).filter(([, how]) => how);
  const outage = isAway(one);
  const instance = one.instance_of_pool;
  document.title = `${name} – XCE`;
  showIn(
    "job",
    make(
      "h2",
      {},
      name,
      make("small", {}, "host"),
      make(
        "span",
        { class: `state ${wrongWith(one) ? "failed" : outage ? "waiting" : "done"}` },
        stateOf(one),
      ),
    ),
    make("p", { class: "story" }, reasonsOf(one) || instance?.reason),
    may("hosts") && !powerOf(one) && hostActions(one),
    resources(one),
    table(
      "GPUs",
      ["GPU", "Job", "User", ...(one.hardware?.gpus.length ? GPU_DETAILS : [])],
      gpuRows(one, jobs, !running.next_page_token && !hidesJobs()),
    ),
    table(
      "Running jobs",
      ["Job", "User", "Request", "Running"],
      jobs.slice(0, 200).map((job) => [jobLink(job), job.user, asks(job), when(job)]),
      `No ${visible("jobs")} are running here.`,
    ),
    table(
      "Recent failures",
      ["Job", "State", "Reason", "Ended"],
      failed.jobs.map((/** @type {Resource} */ job) => [
        jobLink(job),
        badge(job.state),
        story(job),
        ago(job.end_time),
      ]),
      `No ${visible("jobs")} have failed here recently.`,
    ),
    table(
      "Outages that interrupted a job",
      ["Time", "Job"],
      (one.losses || []).map((/** @type {Resource} */ loss) => [
        dateTime(loss.time_time),
        [jobLink({ id: loss.job_id }), `, attempt ${loss.attempt}`],
      ]),
    ),
    table(
      "Status history",
      ["Since", "Status"],
      statusHistory(one, history.periods, Date.now())
        .toReversed()
        .map(({ from, text }) => [
          dateTime(new Date(from).toISOString()),
          text || "back in service",
        ]),
      history.error ?? "No outages or drains have been recorded.",
    ),
    table(
      "Network cards",
      ["Name", "Kind", "PCI address", "NUMA node"],
      (one.hardware?.network_cards || []).map((/** @type {Resource} */ card) => [
        card.name,
        card.kind,
        card.pci_address,
        numaNode(card),
      ]),
    ),
    facts([
      ["Pool", instance && make("a", { href: "?view=pools" }, instance.pool)],
      ["Location", one.location],
      ["Architecture", one.hardware?.architecture],
      ["NVLink domain", one.hardware?.nvlink_domain],
      ["Weight", one.weight && String(one.weight)],
      ["Features", one.features?.join(", ")],
      ["Limits enforced by", enforced.map(([limit, how]) => `${limit}: ${how}`).join(", ")],
      ["Drained since", one.drained_time && dateTime(one.drained_time)],
      ["Drained by", one.drained_time && (one.drained_by || "XCE, automatically")],
      ["Reboot", [one.reboot?.phase, one.reboot?.reason].filter(Boolean).join(": ")],
      ["Worker version", one.version],
      ["Connected since", !outage && one.joined_time && dateTime(one.joined_time)],
      ["No contact since", outage && one.unreachable_time && dateTime(one.unreachable_time)],
      ["All jobs", make("a", { href: `?host=${host}` }, "List them")],
    ]),
  );
}
