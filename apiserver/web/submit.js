// Submitting a job. Fields that are filled in override the script's #XCE or #SBATCH lines.
import { ask } from "./api.js";
import { byId, make, show } from "./dom.js";
import { dryRun } from "./outlook.js";
import { propose } from "./proposal.js";
import { loginVariables, ownHome } from "./rights.js";
import { asks, count, span } from "./words.js";

const TYPING_MS = 250;

const field = (words, name, more = {}) =>
  make(
    "label",
    {},
    words,
    make("input", { name, autocomplete: "off", spellcheck: false, ...more }),
  );

// As from a login shell, a job has its user's variables and starts in the home directory. If the API server does not
// know that directory, the worker supplies both.
function atHome(job) {
  if (!ownHome()) return job;
  const env = job.env ?? [],
    login = Object.entries(loginVariables())
      .filter(([name]) => !env.some((one) => one.startsWith(`${name}=`)))
      .map(([name, value]) => `${name}=${value}`);
  return { work_dir: ownHome(), ...job, env: [...login, ...env] };
}

const belowHome = (folder) =>
  ownHome() && /^(~$|~\/|[^~/])/.test(folder) ? `${ownHome()}/${folder.replace(/^~\/?/, "")}` : folder;

// The server parses the script and the fields, with the parser of the commands.
async function submissionOf(form) {
  const given = (name, unit = "") => form.get(name).trim() && `${form.get(name).trim()}${unit}`;
  const options = {
    name: given("name"),
    queue: given("queue"),
    account: given("account"),
    nodes: given("nodes"),
    cpus: given("cpus"),
    memory: given("memory", "G"),
    gpus: given("gpus"),
    time: given("minutes", "m"),
    array: given("array"),
    workdir: belowHome(given("folder")),
  };
  const body = {
    script: given("script") ? `${form.get("script")}\n`.replaceAll("\r\n", "\n") : undefined, // a form's own line ends
    options: Object.fromEntries(Object.entries(options).filter(([, value]) => value)),
  };
  try {
    const answer = await ask("/api/v1/submissions/parse", { method: "POST", body });
    const { fields, warnings } = await answer.json();
    return { job: atHome(fields), notes: warnings };
  } catch (error) {
    return { job: null, notes: [error.message] };
  }
}

function summaryOf(job, queues) {
  const queue = job.queues?.join(" or ") || job.queue || queues.find((one) => one.default)?.name,
    partsHaveQueues = job.parts?.length > 0 && job.parts.every((part) => part.queue);
  return [
    job.array ? `Submits an array of ${count(job.array.length, "task")}, each` : "Submits one job",
    `with ${asks({ nodes: 1, cpus: 1, ...job })}`,
    job.time_limit_s && `for up to ${span(job.time_limit_s * 1000)}`,
    queue && !partsHaveQueues && `to the queue ${queue}`,
    job.work_dir && `in ${job.work_dir}`,
  ]
    .filter(Boolean)
    .join(" ");
}

export function submit(queues) {
  const form = byId("proposal-form");
  let timer = 0,
    newest = 0,
    tried = 0;
  const explain = async (data) => {
    clearTimeout(timer);
    const turn = ++newest,
      { job, notes } = await submissionOf(data),
      unknown = (job?.queues ?? [job?.queue]).find((name) => name && !queues.some((one) => one.name === name));
    if (turn === newest && byId("submit-summary"))
      show(
        byId("submit-summary"),
        unknown && queues.length > 0 ? `There is no queue ${unknown}.` : job && `${summaryOf(job, queues)}.`,
        notes.map((note) => make("span", { class: "problem" }, note)),
      );
    return job;
  };
  // An answer is shown only while the form is as it was when it was asked for.
  const tryIt = async (event) => {
    if (!form.reportValidity()) return;
    const turn = ++tried,
      place = event.target.nextElementSibling;
    show(place, "Asking the scheduler…");
    const job = await explain(new FormData(form)),
      outcome = job && turn === tried && (await dryRun(job));
    if (turn === tried) show(place, outcome);
  };
  const explainSoon = () => {
    tried++;
    show(byId("dry-run"));
    clearTimeout(timer);
    timer = setTimeout(() => form.elements.script && explain(new FormData(form)), TYPING_MS);
  };
  const what = make(
    "div",
    { class: "fields", oninput: explainSoon },
    make(
      "label",
      { class: "wide" },
      "Script",
      make("textarea", {
        name: "script",
        rows: 8,
        required: true,
        spellcheck: false,
        placeholder: "#!/bin/sh",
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
    field("GPUs per host", "gpus", { type: "number", min: 0, step: "any" }),
    field("Time limit, minutes", "minutes", { type: "number", min: 1 }),
    field("Array, such as 0-99", "array"),
    field("Working directory", "folder", { placeholder: ownHome() || "your home directory" }),
  );
  const requests = async (data) => {
    const body = await explain(data);
    return body && [{ name: "the job", path: "jobs?directives=applied", body }];
  };
  const below = [
    make("output", { id: "submit-summary" }),
    make("button", { id: "try", type: "button", onclick: tryIt }, "Dry run"),
    make("div", { id: "dry-run", role: "status" }),
  ];
  propose("Submit a job", [what, below], "Submit", requests);
  explain(new FormData(form));
}
