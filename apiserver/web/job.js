// The page of a job.
import { ask, get } from "./api.js";
import { actions } from "./actions.js";
import { byId, make, show } from "./dom.js";
import { figure, round } from "./plot.js";
import { ago, asks, kindOf, memory, span, story } from "./words.js";

const PIECE = 65536,
  SHOWN = 400000; // bytes of output: asked for at a time, kept
const open = { id: null, output: null };

// Its life so far, and the rest as far as it is known. Widths follow the times.
function life(job) {
  const now = Date.now(),
    at = (time) => (time ? Date.parse(time) : null);
  const submitted = at(job.submit_time),
    eligible = Math.max(submitted, at(job.eligible_time) || 0),
    started = at(job.start_time),
    ended = at(job.end_time);
  const parts = [];
  const add = (kind, words, from, to, note) => {
    if (to - from >= 1000) parts.push({ kind, words, from, ms: to - from, note });
  };
  if (eligible > submitted && eligible <= now)
    add("blocked", "could not start yet", submitted, Math.min(eligible, started || ended || now));
  add(
    "waiting",
    started || ended ? "waited" : "waits",
    Math.max(submitted, Math.min(eligible, now)),
    started || ended || now,
  );
  if (started)
    add(
      ended ? kindOf(job.state) : "running",
      ended ? `ran, ${job.state.toLowerCase()}` : "runs",
      started,
      ended || now,
    );
  if (started && !ended && job.time_limit_s)
    add("ahead", "until its time limit", now, started + job.time_limit_s * 1000);
  if (!started && !ended && job.estimated_start_time)
    add("ahead", "may start then", now, at(job.estimated_start_time));
  const clock = (ms) =>
    new Date(ms).toLocaleString([], {
      dateStyle: now - ms < 43200000 && ms - now < 43200000 ? undefined : "medium",
      timeStyle: "short",
    });
  return make(
    "ol",
    { class: "life", "aria-label": "Its life" },
    parts.map((part) =>
      make(
        "li",
        { class: part.kind, style: { "flex-grow": Math.sqrt(part.ms) } },
        make("b", {}, span(part.ms)),
        make("span", {}, part.words),
        make("small", {}, `from ${clock(part.from)}`),
      ),
    ),
    ended &&
      make(
        "li",
        { class: "end" },
        make("b", {}, ago(job.end_time)),
        make("span", {}, "ended"),
        make("small", {}, clock(ended)),
      ),
  );
}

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
      ? "it is still the same"
      : `it has moved ${span(Math.abs(moved))} ${moved > 0 ? "later" : "earlier"}`;
  const waits = starts.map((start) => (start - Date.parse(job.submit_time)) / 60000);
  return make(
    "div",
    { class: "charts estimate" },
    figure({
      title: `First estimate ${ago(estimates[0].time)}; ${words}`,
      times: estimates.map((one) => Date.parse(one.time)),
      lines: [{ name: "whole wait, in minutes", kind: "waiting", values: waits }],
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
      lines: [
        { name: "used", kind, values },
        { name: "asked for", kind: "quiet", dashed: true, values: times.map(() => asked || null) },
      ],
    });
  return make(
    "div",
    { class: "charts" },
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
    chart(
      "GPUs",
      "gpu",
      later.map(([, , , load]) => (load < 0 ? null : load)),
      100,
      (load) => `${round(load)}%`,
    ),
  );
}

function used(words, part, all, text) {
  return make(
    "div",
    { class: part / all < 0.25 ? "little" : "" },
    make("dt", {}, words),
    make(
      "dd",
      {},
      text,
      make("span", { class: "level", style: { "--use": Math.min(1, part / all) } }),
    ),
  );
}

function usage(job) {
  const use = job.usage,
    wall =
      use.wall_ms ||
      (job.start_time
        ? (job.end_time ? Date.parse(job.end_time) : Date.now()) - Date.parse(job.start_time)
        : 0);
  if (!wall) return null;
  const cpus = job.cpus * Math.max(1, job.nodes, job.ntasks || 0),
    peak = Math.ceil(use.peak_memory_kb / 1024);
  if (!use.cpu_ms && !peak && !job.time_limit_s) return null;
  return make(
    "dl",
    { class: "used", "aria-label": "Used of what was asked for" },
    use.cpu_ms > 0 &&
      used(
        "CPUs",
        use.cpu_ms / wall,
        cpus,
        `${(use.cpu_ms / wall).toFixed(1)} of ${cpus}, on average`,
      ),
    peak > 0 &&
      (job.memory_mb
        ? used(
            "memory",
            peak,
            job.memory_mb,
            `${memory(peak)} of ${memory(job.memory_mb)}, at most`,
          )
        : make("div", {}, make("dt", {}, "memory"), make("dd", {}, `${memory(peak)} at most`))),
    job.time_limit_s &&
      used(
        "time",
        wall,
        job.time_limit_s * 1000,
        `${span(wall)} of ${span(job.time_limit_s * 1000)}`,
      ),
  );
}

async function dependencies(job) {
  const ids = job.dependencies
    .map((one) => one.job_id)
    .filter(Boolean)
    .slice(0, 100);
  if (job.dependencies.length === 0) return null;
  const known = ids.length ? (await get(`jobs?limit=100&id=${ids.join()}`)).jobs : [];
  const box = (one) => {
    const before = known.find((other) => other.id === one.job_id);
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
            : "others of this name",
      ),
      make("small", {}, `${one.kind}${before ? `, ${before.state.toLowerCase()}` : ""}`),
    );
  };
  return make(
    "section",
    { class: "before" },
    make("h3", {}, "Comes after"),
    make(
      "div",
      {},
      make("ol", {}, job.dependencies.slice(0, 30).map(box)),
      make("span", { "aria-hidden": "true" }, "→"),
      make("b", { class: `state ${kindOf(job.state)}` }, `${job.name || "no name"} ${job.id}`),
    ),
  );
}

function facts(job) {
  const rows = [
    ["User", job.user],
    ["Queue", job.queue],
    ["Asks for", asks(job)],
    ["Hosts", job.hosts.join(", ")],
    ["Priority", job.priority],
    ["Account", job.account],
    ["Exit code", job.exit_code],
    ["Attempt", job.attempt > 1 ? job.attempt : null],
    ["Command", job.script ? `a script ${(job.args || []).join(" ")}` : (job.args || []).join(" ")],
    ["Folder", job.work_dir],
    ["Output file", job.stdout_file],
    ["Calendar", job.calendar],
    ["Comment", job.comment],
  ];
  return make(
    "dl",
    { class: "facts" },
    rows
      .filter(([, value]) => value !== "" && value !== null && value !== undefined)
      .flatMap(([name, value]) => [make("dt", {}, name), make("dd", {}, String(value))]),
  );
}

export async function refreshJob(id) {
  if (open.id !== id) Object.assign(open, { id, output: null });
  const job = await get(`jobs/${id}`);
  const [before, moved, charts] = await Promise.all([
    dependencies(job),
    estimate(job),
    overTime(job),
  ]);
  if (open.id !== id) return;
  document.title = `${job.state.toLowerCase()}: ${job.name || "job"} ${id} – XCE`;
  show(
    byId("job"),
    make(
      "h2",
      {},
      job.name || "no name",
      make(
        "small",
        {},
        job.array_id ? ` task ${job.array_index} of array ` : ` job ${id}`,
        job.array_id && make("a", { href: `?array=${job.array_id}` }, String(job.array_id)),
      ),
      make("span", { class: `state ${kindOf(job.state)}` }, job.state.toLowerCase()),
    ),
    make("p", { class: "story" }, story(job)),
    actions(
      [job.state],
      id,
      {
        title: `job ${id}`,
        touches: `${job.name || "no name"}, of ${job.user}: ${job.state.toLowerCase()}${job.hosts.length ? ` on ${job.hosts.join(", ")}` : ""}.`,
      },
      "jobs",
    ),
    life(job),
    moved,
    usage(job),
    charts,
    before,
    facts(job),
  );
  byId("output-part").hidden = false;
  await refreshOutput(job);
}

// Takes what was written since the last time. A new attempt begins anew; what is far up is dropped.
async function refreshOutput(job) {
  const pre = byId("output"),
    stream = byId("output-stream").value;
  let out = open.output;
  if (!out || out.stream !== stream || out.attempt !== job.attempt) {
    out = open.output = {
      stream,
      attempt: job.attempt,
      offset: 0,
      text: "",
      done: false,
      decoder: new TextDecoder(),
    };
    pre.textContent = "";
  }
  try {
    for (let pieces = 0; pieces < 16 && !out.done; pieces++) {
      const answer = await ask(
        `/api/v1/jobs/${job.id}/output?stream=${stream}&offset=${out.offset}&limit=${PIECE}`,
      );
      const bytes = new Uint8Array(await answer.arrayBuffer());
      if (open.output !== out) return;
      out.offset = Number(answer.headers.get("X-Next-Offset"));
      out.done = answer.headers.get("X-End-Of-Output") === "true";
      if (bytes.length === 0) break;
      out.text = (out.text + out.decoder.decode(bytes, { stream: true })).slice(-SHOWN);
      const atEnd = pre.scrollTop + pre.clientHeight >= pre.scrollHeight - 8;
      pre.textContent = out.text;
      if (atEnd) pre.scrollTop = pre.scrollHeight; // follows, unless somebody has scrolled up
    }
    byId("output-note").textContent = out.offset
      ? `${out.offset.toLocaleString("en")} bytes${out.done ? "" : " so far"}`
      : out.done
        ? "none"
        : "nothing yet";
  } catch (error) {
    if (open.output === out) byId("output-note").textContent = error.message;
  }
}
