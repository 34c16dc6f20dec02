// The page of all hosts: a table that can be searched and sorted.
import { allHosts } from "./cluster.js";
import { make } from "./dom.js";
import {
  countHosts,
  isAway,
  isInService,
  powerOf,
  reasonsOf,
  statesOf,
  wrongWith,
} from "./host_status.js";
import { hostLinks, level, showIn } from "./parts.js";
import { racksOf } from "./racks.js";
import { remember, sortedTable } from "./sorting.js";
import { count, gpusOf, isGpu, memory } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {import("./sorting.js").Column<Resource>} Column */

/** @param {Resource} host */
const gpuTypesOf = (host) =>
  Object.keys(host.gres ?? {})
    .filter(isGpu)
    .map((name) => name.slice("gpu:".length))
    .filter(Boolean);

/** @param {Resource} host @returns {string[]} */
const tagsOf = (host) =>
  [
    ...gpuTypesOf(host),
    ...(host.features ?? []),
    host.instance_of_pool && `pool ${host.instance_of_pool.pool}`,
  ].filter(Boolean);

/**
 * A resource's column, which sorts by the allocated share.
 * @param {string} name @param {(host: Resource) => number[]} amountsOf The used and the total one.
 * @param {(amount: number) => string} words @returns {Column}
 */
const allocation = (name, amountsOf, words = String) => ({
  name,
  cell: (host) => {
    const [used, all] = amountsOf(host);
    return all > 0 && [`${words(used)} of ${words(all)}`, level(used / all)];
  },
  key: (host) => {
    const [used, all] = amountsOf(host);
    return all > 0 ? used / all : -1;
  },
});

/** @param {Resource} host */
function stateCell(host) {
  const isLost = isAway(host) && !powerOf(host),
    kind = isInService(host) ? "done" : isLost ? "failed" : "waiting";
  return [
    make("span", { class: `state ${kind}` }, statesOf(host)),
    reasonsOf(host) && make("small", {}, reasonsOf(host)),
  ];
}

/** @type {Column[]} */
const COLUMNS = [
  { name: "Host", cell: (host) => hostLinks([host.name]), key: (host) => host.name },
  { name: "State", cell: stateCell, key: (host) => wrongWith(host) || statesOf(host) },
  { name: "Rack", cell: (host) => host.location, key: (host) => host.location ?? "" },
  { name: "Jobs", cell: (host) => host.running_jobs, key: (host) => host.running_jobs },
  {
    name: "Load",
    cell: ({ load }) => load && `${load.cpu_percent}%`,
    key: ({ load }) => load?.cpu_percent ?? -1,
  },
  allocation("CPUs", (host) => [host.used_cpus, host.cpus]),
  allocation("Memory", (host) => [host.used_memory_mb, host.memory_mb], memory),
  allocation("GPUs", (host) => [gpusOf(host.used_gres), gpusOf(host.gres)]),
  { name: "GPU types and features", cell: (host) => tagsOf(host).join(", ") },
];

/** Whether each word is somewhere in the host's texts. @param {Resource} host @param {string[]} words */
function matches(host, words) {
  const texts = [host.name, statesOf(host), reasonsOf(host), host.location, ...tagsOf(host)],
    text = texts.join(" ").toLowerCase();
  return words.every((word) => text.includes(word));
}

/** @param {Resource[]} hosts */
function draw(hosts) {
  const value = new URLSearchParams(location.search).get("search") ?? "",
    words = value.toLowerCase().match(/\S+/g),
    found = words ? hosts.filter((host) => matches(host, words)) : hosts,
    { up, all, idle } = countHosts(hosts),
    [list, shown] = sortedTable("Allocation and load", COLUMNS, found, () => draw(hosts));
  /** @param {Event} event */
  const oninput = (event) => {
    remember("search", /** @type {HTMLInputElement} */ (event.target).value);
    draw(hosts);
  };
  const placeholder = "name, state, rack, feature",
    search = { id: "host-search", type: "search", size: 24, maxlength: 255, placeholder };
  showIn(
    "job",
    make(
      "div",
      { class: "bar" },
      make("h2", {}, "Hosts", make("small", {}, `${up} of ${all} up, ${idle} idle`)),
      make("label", {}, "Search ", make("input", { ...search, value, oninput })),
    ),
    make(
      "p",
      { id: "hosts-found", class: "quiet", role: "status" },
      words && `Found ${count(found.length, "host")}. `,
      shown < found.length && `Showing the first ${shown}; search or sort to see others.`,
    ),
    list,
  );
}

export async function refreshHosts() {
  const hosts = await allHosts();
  if (new URLSearchParams(location.search).get("view") !== "hosts") return;
  document.title = "Hosts – XCE";
  draw(racksOf(hosts).flatMap(([, members]) => members));
}
