// The GPUs that a new job could get, by type.
import { byId } from "./dom.js";
import { isInService, powerOf } from "./host_status.js";
import { showIn, table } from "./parts.js";
import { isGpu } from "./words.js";

/** @param {import("./parts.js").Resource[]} hosts */
export function showFreeGpus(hosts) {
  /** @type {Map<string, { free: number, all: number, most: number }>} */
  const types = new Map();
  for (const host of hosts.filter((one) => !powerOf(one)))
    for (const name of Object.keys(host.gres || {}).filter(isGpu)) {
      const sums = types.get(name) ?? { free: 0, all: 0, most: 0 },
        unused = Math.max(0, host.gres[name] - (host.used_gres?.[name] ?? 0)),
        // Every job needs a CPU, and an exclusive job holds all those of its hosts.
        free = isInService(host) && host.used_cpus < host.cpus ? unused : 0;
      types.set(name, {
        free: sums.free + free,
        all: sums.all + host.gres[name],
        most: Math.max(sums.most, free),
      });
    }
  const rows = [...types]
    .sort(([a], [b]) => a.localeCompare(b))
    .map(([name, { free, all, most }]) => [
      name.slice("gpu:".length) || "no type",
      `${free.toLocaleString("en")} of ${all.toLocaleString("en")}`,
      most,
    ]);
  byId("free-gpus")?.toggleAttribute("hidden", rows.length === 0);
  showIn("free-gpus", table("Free GPUs", ["Type", "Free", "Most on one host"], rows));
}
