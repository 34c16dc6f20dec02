// What a running job counts against limits and guarantees. Pure. The rules are those of
// model/accounting/footprint.h and scheduler/policy/view/guaranteed_sizes.h.
import { gpusOf, isGpu } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {{ host: string, cpus: number, memory_mb: number, gres: Record<string, number>, gpu_fraction?: number }} Alloc */

/** The fields of a job that this file reads. */
export const FIELDS = "allocations exclusive exclusive_racks gres task_gres total_gpus parts".split(
  " ",
);

/** @param {Alloc[]} allocs @param {(one: Alloc) => number} of */
export const sum = (allocs, of) => allocs.reduce((total, one) => total + of(one), 0);

/** The amount of a generic resource, with fractions. "gpu" includes all types. @param {Alloc} alloc @param {string} kind */
export const amountOf = ({ gres, gpu_fraction }, kind) =>
  Object.entries(gres ?? {})
    .filter(([name]) => name === kind || name.startsWith(`${kind}:`))
    .reduce((total, [name, n]) => total + n * ((isGpu(name) && gpu_fraction) || 1), 0);

/** Shards are parts of the GPUs, so only those of `own` count. @param {Resource} host @param {Alloc} [own] @returns {Alloc} */
function allOf({ name, cpus, memory_mb, gres }, own) {
  const gpus = gpusOf(gres),
    shards = gpus > 0 && gres.shard >= gpus ? { shard: own?.gres?.shard ?? 0 } : {};
  return { host: name, cpus, memory_mb, gres: { ...gres, ...shards } };
}

/** The GPU type that a job asks for, "gpu" for any or several, or "" for none. @param {Resource} job */
export function gpuTypeOf(job) {
  const names = Object.keys({ ...job.gres, ...job.task_gres, ...job.total_gpus }),
    types = names.filter(isGpu);
  return types.length === 1 ? types[0] : types.length > 0 || names.includes("shard") ? "gpu" : "";
}

export class Inventory {
  /** @param {Resource[]} hosts */
  constructor(hosts) {
    this.hosts = new Map(hosts.map((host) => [host.name, host]));
    /** @type {Map<string, Resource[]>} */
    this.racks = new Map();
    for (const host of hosts.filter((one) => one.state !== "GONE")) {
      if (!this.racks.has(host.location)) this.racks.set(host.location, []);
      this.racks.get(host.location)?.push(host);
    }
  }

  /** What the job takes or blocks on each host. @param {Resource} job @returns {Alloc[]} */
  footprintOf(job) {
    /** @type {Alloc[]} */
    const allocs = job.allocations ?? [];
    if (!job.exclusive && !job.exclusive_racks) return allocs;
    const blocked = new Map(),
      racks = new Set();
    for (const own of allocs) {
      const host = this.hosts.get(own.host);
      blocked.set(own.host, host ? allOf(host, own) : own);
      if (host && job.exclusive_racks) racks.add(host.location);
    }
    for (const host of [...racks].flatMap((rack) => this.racks.get(rack) ?? []))
      if (!blocked.has(host.name)) blocked.set(host.name, allOf(host));
    return [...blocked.values()];
  }

  /** The largest share of its host, in GPUs or in CPUs. @param {Alloc} alloc @param {boolean} inGpus */
  dominantShare(alloc, inGpus) {
    const host = this.hosts.get(alloc.host),
      own = inGpus ? amountOf(alloc, "gpu") : alloc.cpus;
    if (!host) return own;
    const share = Math.max(alloc.cpus / host.cpus || 0, alloc.memory_mb / host.memory_mb || 0);
    return Math.max(own, Math.min(1, share) * (inGpus ? gpusOf(host.gres) : host.cpus));
  }
}
