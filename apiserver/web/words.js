// How values are written. Pure.

export const LIVE = ["STARTING", "RUNNING", "SUSPENDED"],
  WAITING = ["PENDING", "HELD"],
  FAILED = ["FAILED", "TIMEOUT", "LOST"];
export const kindOf = (state) =>
  LIVE.includes(state)
    ? "running"
    : WAITING.includes(state)
      ? "waiting"
      : FAILED.includes(state)
        ? "failed"
        : state === "KILLED"
          ? "killed"
          : "done";

export function span(ms) {
  const s = Math.max(0, Math.round(ms / 1000));
  if (s < 60) return `${s} s`;
  if (s < 3600) return `${Math.floor(s / 60)} min`;
  const [big, word, small, rest] =
    s < 86400 ? [s / 3600, "h", (s / 60) % 60, "min"] : [s / 86400, "d", (s / 3600) % 24, "h"];
  return `${Math.floor(big)} ${word}${small >= 1 ? ` ${Math.floor(small)} ${rest}` : ""}`;
}
export const lapse = (ms) => (ms < 10000 ? `${ms} ms` : span(ms));
export const since = (time) => Date.now() - Date.parse(time);
export const ago = (time) => (since(time) < 2000 ? "now" : `${span(since(time))} ago`);
export const count = (n, word) => `${n.toLocaleString("en")} ${word}${n === 1 ? "" : "s"}`;
export const memory = (mb) =>
  mb >= 1024 ? `${(mb / 1024).toFixed(mb % 1024 && mb < 102400 ? 1 : 0)} GiB` : `${mb} MiB`;
export const isGpu = (name) => /^gpu($|:)/.test(name);
export const gpusOf = (gres) =>
  Object.entries(gres || {}).reduce((sum, [name, n]) => sum + (isGpu(name) ? n : 0), 0);

const gresWords = (gres, fraction) =>
  Object.entries(gres || {}).map(([name, n]) =>
    fraction && isGpu(name)
      ? `${fraction} ${name === "gpu" ? "GPU" : name}`
      : name === "gpu"
        ? count(n, "GPU")
        : `${n} ${name}`,
  );

const NAMED_PARTS = 3;

const memoryWords = (job) => [
  job.memory_mb && memory(job.memory_mb),
  job.memory_per_cpu_mb && `${memory(job.memory_per_cpu_mb)} per CPU`,
  job.memory_per_gpu_mb && `${memory(job.memory_per_gpu_mb)} per GPU`,
  job.all_memory && "all memory",
];

// What a job asks for, in all: "2 hosts of 8 CPUs, 64 GiB, 1 GPU".
export function asks(job) {
  if (job.parts?.length) {
    const hosts = job.parts.reduce((sum, part) => sum + part.nodes, 0),
      parts =
        job.parts.length > NAMED_PARTS
          ? [`${job.parts.length} parts on ${count(hosts, "host")}`]
          : job.parts.map((part) => asks(part) + (part.queue ? ` in queue ${part.queue}` : "")),
      usual = memoryWords(job).find(Boolean);
    return parts.join("; and ") + (usual ? `; by default ${usual}` : "");
  }
  const parts = [
    job.ntasks > 1
      ? `${count(job.ntasks, "task")} of ${count(job.cpus, "CPU")}${job.nodes > 1 ? ` on ${job.nodes} hosts` : ""}`
      : job.nodes > 1
        ? `${job.nodes} hosts of ${count(job.cpus, "CPU")}`
        : count(job.cpus, "CPU"),
    ...memoryWords(job),
    ...gresWords(job.gres, job.gpu_fraction),
    ...gresWords(job.task_gres).map((words) => `${words} per task`),
    ...gresWords(job.total_gpus).map((words) => `${words} in total`),
    job.cpus_per_gpu && `${count(job.cpus_per_gpu, "CPU")} per GPU`,
    job.exclusive_racks ? "exclusive racks" : job.exclusive && "exclusive",
  ].filter(Boolean);
  return parts.join(", ");
}

// The server's explanation of a job, with its hosts or its estimated start.
export function story(job) {
  const on = job.hosts.length > 3 ? count(job.hosts.length, "host") : job.hosts.join(", "),
    wait = job.estimated_start_time ? -since(job.estimated_start_time) : NaN, // an estimate is no promise
    start = !Number.isNaN(wait) && `may start ${wait < 1000 ? "soon" : `in about ${span(wait)}`}`;
  return [job.explanation, kindOf(job.state) === "waiting" ? start : on && `on ${on}`]
    .filter(Boolean)
    .join("; ");
}

export const taskStates = (array) =>
  Object.entries(array.states)
    .map(([state, n]) => `${n.toLocaleString("en")} ${state.toLowerCase()}`)
    .join(", ");

// The indices that a row stands for: "2-4,7,9-15:2", or the job's own.
export function* indicesOf(job) {
  if (!job.indices) {
    yield job.array_index;
    return;
  }
  for (const part of job.indices.split(",")) {
    const [first, last = first, step = 1] = part.split(/[-:]/).map(Number);
    for (let index = first; index <= last; index += step) yield index;
  }
}

// A job's queue, or all queues in which it waits.
export function queuesOf(job) {
  return kindOf(job.state) === "waiting" && job.queues?.length ? job.queues.join(", ") : job.queue;
}

// When: how long it has run, waited, or been over.
export function when(job) {
  if (job.end_time) return ago(job.end_time);
  const began = job.start_time || job.attempts?.at(-1)?.end_time || job.submit_time;
  const requeued = !job.start_time && job.attempt > 0 && job.eligible_time;
  return began ? `for ${span(since(requeued && since(requeued) > 0 ? requeued : began))}` : "";
}
