// The page of a job.
import { ask, get } from "./api.js";
import { actions } from "./actions.js";
import { attemptTable, timeline } from "./attempts.js";
import { byId, make, show } from "./dom.js";
import { gpuChart, idleGpuWarning } from "./job_gpus.js";
import { stepTable, usageByHost, usageSummary } from "./job_usage.js";
import { outlookOf } from "./outlook.js";
import { refreshOutput } from "./output.js";
import { badge, commandLine, facts, hostLinks, scriptOf, table, tagLinks } from "./parts.js";
import { figure, round } from "./plot.js";
import { resizeButton } from "./resize.js";
import { mayControl } from "./rights.js";
import { sheetOf } from "./sheet.js";
import { ago, asks, count, kindOf, memory, queuesOf, span, story, taskStates } from "./words.js";

const STEPS = 1000;

// How the estimate of its start has moved, as the server has seen it.
async function estimate(job) {
  if (job.state !== "PENDING") return null;
  const { estimates } = await get(`jobs/${job.id}/estimates`);
  if (job.estimated_start_time)
    estimates.push({ time: new Date().toISOString(), start_time: job.estimated_start_time });
  if (estimates.length < 2) return null;
  const starts = estimates.map((one) => Date.parse(one.start_time)),
    moved = starts.at(-1) - starts[0];
  const words =
    Math.abs(moved) < 60000
      ? "unchanged since"
      : `now ${span(Math.abs(moved))} ${moved > 0 ? "later" : "earlier"}`;
  const waits = starts.map((start) => (start - Date.parse(job.submit_time)) / 60000);
  return make(
    "div",
    { class: "charts estimate" },
    figure({
      title: `First estimate ${ago(estimates[0].time)}; ${words}`,
      times: estimates.map((one) => Date.parse(one.time)),
      lines: [{ name: "total wait, in minutes", kind: "waiting", values: waits }],
    }),
  );
}

// What it has used on its first host over time, beside what it holds there. Only its owner is told, and only while that host remembers.
async function overTime(job) {
  const held = job.allocations?.[0];
  if (!held || !job.start_time) return null;
  const text = await ask(`/api/v1/jobs/${job.id}/output?stream=samples`).then(
    (answer) => answer.text(),
    () => "",
  );
  const rows = (text.match(/^\d+ \d+ \d+ -?\d+$/gm) || []).map((line) =>
    line.split(" ").map(Number),
  );
  if (rows.length < 2) return null;
  const later = rows.slice(1),
    times = later.map(([time]) => time);
  const chart = (title, kind, values, asked, words) =>
    values.some((value) => value !== null) &&
    figure({
      title: job.hosts.length > 1 ? `${title} on ${held.host}` : title,
      times,
      words,
      binary: title === "Memory",
      lines: [
        { name: "used", kind, values },
        { name: "requested", kind: "quiet", dashed: true, values: times.map(() => asked || null) },
      ],
    });
  return [
    chart(
      "CPUs",
      "running",
      later.map(([time, cpu], i) => (cpu - rows[i][1]) / (time - rows[i][0])),
      held.cpus,
      round,
    ),
    chart(
      "Memory",
      "done",
      later.map(([, , kb]) => kb / 1024),
      held.memory_mb,
      (mb) => memory(Math.ceil(mb)),
    ),
    // The controllers have no figure before the first report, or from an older worker.
    !job.gpu_usage &&
      chart(
        "GPUs",
        "gpu",
        later.map(([, , , load]) => (load < 0 ? null : load)),
        100,
        (load) => `${round(load)}%`,
      ),
  ];
}

async function usageCharts(job) {
  const charts = [...((await overTime(job)) || []), gpuChart(job)].filter(Boolean);
  return charts.length > 0 && make("div", { class: "charts" }, charts);
}

async function dependencies(job) {
  const ids = job.dependencies
    .map((one) => one.job_id)
    .filter(Boolean)
    .slice(0, 100);
  if (job.dependencies.length === 0) return null;
  const known = ids.length ? (await get(`jobs?limit=100&id=${ids.join()}`)).jobs : [];
  const box = (one) => {
    const before = known.find((other) => other.id === one.job_id || other.array_id === one.job_id);
    return make(
      "li",
      {},
      make(
        "a",
        {
          href: one.job_id ? `?job=${one.job_id}` : `?name=${encodeURIComponent(job.name)}`,
          class: `state ${before ? kindOf(before.state) : ""}`,
        },
        before
          ? `${before.name || "no name"} ${one.job_id}`
          : one.job_id
            ? `job ${one.job_id}`
            : "other jobs with this name",
      ),
      make("small", {}, `${one.kind}${before ? `, ${before.state.toLowerCase()}` : ""}`),
    );
  };
  return make(
    "section",
    { class: "before" },
    make("h3", {}, "Depends on"),
    make(
      "div",
      {},
      make("ol", {}, job.dependencies.slice(0, 30).map(box)),
      make("span", { "aria-hidden": "true" }, "→"),
      make("b", { class: `state ${kindOf(job.state)}` }, `${job.name || "no name"} ${job.id}`),
    ),
  );
}

// An array's ID opens its first task, but the user may mean the whole array.
async function wholeArray(job, id) {
  if (job.array_id !== id) return null;
  const array = await get(`arrays/${id}`);
  return make(
    "p",
    { id: "whole-array" },
    make("a", { href: `?array=${id}` }, `Array ${id}`),
    " ",
    badge(array.state),
    ` ${count(array.tasks, "task")}: ${taskStates(array)}. This page shows only the array's first task.`,
  );
}

// A task's row of the sample sheet.
function rowOf(job) {
  const sheet = sheetOf(job);
  return sheet?.rows.get(job.array_index)?.map((cell, i) => make("div", {}, `${sheet.columns[i]}: ${cell}`));
}

const details = (job) =>
  facts([
    ["Row", rowOf(job)],
    ["User", job.user],
    ["Queue", queuesOf(job)],
    ["Tags", tagLinks(job)],
    ["Replica of", job.service && make("a", { href: "?view=services" }, `service ${job.service}`)],
    ["Request", asks(job)],
    ["Time limit", job.time_limit_s > 0 && span(job.time_limit_s * 1000)],
    ["Hosts", job.hosts.length > 0 && hostLinks(job.hosts)],
    ["GPUs", assignedGpus(job)],
    ["Step of", job.step_of > 0 && make("a", { href: `?job=${job.step_of}` }, `job ${job.step_of}`)],
    ["Priority", job.priority],
    ["Account", job.account],
    ["QOS", job.qos],
    ["Exit code", job.exit_code],
    ["Failed first", job.state !== "COMPLETED" && job.first_failure?.explanation],
    ["Command", !job.script && commandLine(job.args || [])],
    ["Container image", job.container_image],
    ["Checkpoint", job.checkpoint],
    ["Working directory", job.work_dir],
    ["Output file", job.stdout_file],
    ["Schedule", job.calendar],
    ["Comment", job.comment],
  ]);

// Numbered from 1, as in the server's messages.
const partTable = (job) =>
  table(
    "Parts",
    ["Part", "Queue", "Request", "Hosts"],
    (job.parts ?? []).map((part, i) => [
      [i + 1, part.name && make("small", {}, part.name)],
      part.queue || queuesOf(job),
      [asks(part), part.features && make("small", {}, part.features)],
      job.part_hosts?.[i].length ? hostLinks(job.part_hosts[i]) : part.wanted_hosts || "–",
    ]),
  );

// The identities of the job's GPUs, folded because a large job has thousands.
function assignedGpus(job) {
  const lines = (job.allocations || []).flatMap((one) =>
    (one.gpu_devices || []).map((gpu) => `${one.host}:${gpu.number} ${gpu.pci_address} ${gpu.uuid}`),
  );
  if (lines.length === 0) return null;
  const summary = make("summary", {}, `${lines.length} assigned`);
  return make("details", {}, summary, make("pre", {}, lines.join("\n")));
}

export async function refreshJob(id) {
  const job = await get(`jobs/${id}`);
  const [array, before, { planned, why }, moved, charts, page] = await Promise.all([
    wholeArray(job, id),
    dependencies(job),
    outlookOf(job),
    estimate(job),
    usageCharts(job),
    job.steps ? get(`jobs?step_of=${job.id}&order=desc&limit=${STEPS}`) : { jobs: [] },
  ]);
  if (Number(new URLSearchParams(location.search).get("job")) !== id) return;
  document.title = `${job.state.toLowerCase()}: ${job.name || "job"} ${job.array_id ? `${job.array_id}[${job.array_index}]` : id} – XCE`;
  show(
    byId("job"),
    array,
    make(
      "h2",
      {},
      [job.name || "no name", sheetOf(job)?.nameOf(job.array_index)].filter(Boolean).join(": "),
      make(
        "small",
        {},
        job.array_id ? ` task ${job.array_index} of array ` : ` job ${id}`,
        job.array_id > 0 && make("a", { href: `?array=${job.array_id}` }, String(job.array_id)),
      ),
      make("span", { class: `state ${kindOf(job.state)}` }, job.state.toLowerCase()),
    ),
    idleGpuWarning(job) ?? make("p", { class: "story" }, story(job)),
    planned,
    mayControl(job.user, job.account) && actions(
      [job.state],
      id,
      {
        title: `job ${id}`,
        touches: `${job.name || "no name"}, owned by ${job.user}: ${job.state.toLowerCase()}${job.hosts.length ? ` on ${job.hosts.join(", ")}` : ""}.`,
      },
      "jobs",
      resizeButton(job, job.state, "jobs", id),
    ),
    why,
    timeline(job),
    moved,
    before,
    usageSummary(job),
  );
  const steps = page.jobs
    .toReversed()
    .filter((step) => Date.parse(step.submit_time) >= Date.parse(job.start_time));
  show(
    byId("job-details"),
    charts,
    partTable(job),
    attemptTable(job),
    usageByHost(job, steps, !page.next_page_token),
    stepTable(steps),
    details(job),
    scriptOf(job),
  );
  byId("output-part").hidden = !job.attempt;
  if (job.attempt) await refreshOutput(job);
}
