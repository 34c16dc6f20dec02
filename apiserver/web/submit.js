// Submitting a job. Fields that are filled in override the script's #XCE or #SBATCH lines.
import { propose } from "./changes.js";
import { readDirectives } from "./directives.js";
import { byId, make, show } from "./dom.js";
import { asks, span } from "./words.js";

const field = (words, name, more = {}) =>
  make(
    "label",
    {},
    words,
    make("input", { name, autocomplete: "off", spellcheck: false, ...more }),
  );

function submissionOf(form) {
  const text = (name) => form.get(name).trim(),
    number = (name) => Number(form.get(name));
  const script = `${form.get("script").replace(/\r\n/g, "\n")}\n`,
    { settings, problems } = readDirectives(script);
  const fields = {
    name: text("name"),
    queue: text("queue"),
    account: text("account"),
    nodes: number("nodes"),
    cpus: number("cpus"),
    memory_mb: Math.ceil(number("memory") * 1024),
    gres: number("gpus") && { gpu: number("gpus") },
    time_limit_s: number("minutes") * 60,
    array: text("array"),
    work_dir: text("folder"),
  };
  if (fields.memory_mb) delete settings.memory_per_cpu_mb;
  if (fields.nodes) delete settings.max_nodes;
  const given = Object.entries(fields).filter(([, value]) => value);
  return { job: { script, ...settings, ...Object.fromEntries(given) }, problems };
}

function summaryOf(job, queues) {
  const queue = job.queue || queues.find((one) => one.default)?.name;
  return [
    job.array ? `Submits array tasks ${job.array}, each` : "Submits one job",
    `with ${asks({ nodes: 1, cpus: 1, ...job })}`,
    job.time_limit_s && `for up to ${span(job.time_limit_s * 1000)}`,
    queue && `to the queue ${queue}`,
  ]
    .filter(Boolean)
    .join(" ");
}

export function submit(queues) {
  const form = byId("proposal-form");
  const explain = () => {
    const { job, problems } = submissionOf(new FormData(form));
    form.elements.script.setCustomValidity(problems[0] || "");
    show(
      byId("submit-summary"),
      problems.length
        ? problems.slice(0, 5).map((problem) => make("span", { class: "problem" }, problem))
        : `${summaryOf(job, queues)}.`,
    );
  };
  const what = make(
    "div",
    { class: "fields", oninput: explain },
    make(
      "label",
      { class: "wide" },
      "Script",
      make("textarea", {
        name: "script",
        rows: 8,
        required: true,
        spellcheck: false,
        defaultValue: "#!/bin/sh\n",
      }),
    ),
    make(
      "small",
      { class: "wide" },
      "These fields are optional, and override the script's #XCE or #SBATCH lines.",
    ),
    field("Name", "name"),
    make(
      "label",
      {},
      "Queue",
      make(
        "select",
        { name: "queue" },
        make("option", { value: "" }, "(default)"),
        queues.map((queue) => make("option", {}, queue.name)),
      ),
    ),
    field("Account", "account"),
    field("Hosts", "nodes", { type: "number", min: 1 }),
    field("CPUs per task", "cpus", { type: "number", min: 1 }),
    field("Memory per host, GiB", "memory", { type: "number", min: 0, step: "any" }),
    field("GPUs per host", "gpus", { type: "number", min: 0 }),
    field("Time limit, minutes", "minutes", { type: "number", min: 1 }),
    field("Array, such as 0-99", "array"),
    field("Working directory", "folder", { placeholder: "/home/..." }),
  );
  propose("Submit a job", [what, make("output", { id: "submit-summary" })], "Submit", (data) => [
    { name: "the job", path: "jobs?directives=applied", body: submissionOf(data).job },
  ]);
  explain();
}
