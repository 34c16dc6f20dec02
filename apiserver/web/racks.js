// The map of hosts, divided into racks.
import { make } from "./dom.js";
import { countHosts } from "./host_status.js";

/** @typedef {import("./parts.js").Resource} Resource */

export const inNetworkOrder = new Intl.Collator("en", { numeric: true }).compare;

/**
 * Returns the items of the map: the tiles, with a heading before each rack if any host has a
 * location.
 * @param {Resource[]} hosts @param {(host: Resource) => HTMLElement} tile
 */
export function byRack(hosts, tile) {
  if (!hosts.some((host) => host.location)) return hosts.map(tile);
  return racksOf(hosts).flatMap(([location, members]) => [
    heading(location, members),
    ...members.map(tile),
  ]);
}

/** Each location with its hosts, both in network order. @param {Resource[]} hosts @returns {[string, Resource[]][]} */
export function racksOf(hosts) {
  const racks = new Map();
  for (const host of [...hosts].sort((a, b) => inNetworkOrder(a.name, b.name))) {
    const location = host.location ?? "";
    if (!racks.has(location)) racks.set(location, []);
    racks.get(location).push(host);
  }
  return [...racks].sort(([a], [b]) => inNetworkOrder(a, b));
}

/** @param {string} location @param {Resource[]} hosts */
function heading(location, hosts) {
  const { up, all, idle } = countHosts(hosts);
  return make(
    "li",
    { key: `rack ${location}`, class: "rack" },
    make("b", {}, location || "No location"),
    make("small", {}, ` ${up} of ${all} up, ${idle} idle`),
  );
}
