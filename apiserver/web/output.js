// The output of a job: follows it, searches it and downloads it.
import { ask } from "./api.js";
import { make } from "./dom.js";
import { showIn } from "./parts.js";
import { screenOf, sliceLine } from "./terminal.js";
import { count, kindOf } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {import("./terminal.js").Run} Run */

const PIECE = 1 << 20, // bytes per request
  KEPT = 400000, // characters on the page
  MAX_LINES = 5000,
  MAX_MARKS = 20, // per line
  MAX_DOWNLOAD = 256 << 20;

/** @param {string} id */
const control = (id) => /** @type {HTMLInputElement} */ (document.getElementById(id));

/** @param {Resource} job */
const newReading = (job) => ({
  id: job.id,
  attempt: job.attempt,
  waits: kindOf(job.state) === "waiting",
  stream: control("output-stream").value,
  offset: 0,
  text: "",
  done: false,
  busy: false,
  decoder: new TextDecoder(),
});
/** @type {ReturnType<typeof newReading> | null} */
let reading = null;

/** @param {{ id: number, stream: string }} source @param {number} offset */
async function piece({ id, stream }, offset) {
  const answer = await ask(
    `/api/v1/jobs/${id}/output?stream=${stream}&offset=${offset}&limit=${PIECE}`,
  );
  return {
    bytes: await answer.arrayBuffer(),
    next: Number(answer.headers.get("X-Next-Offset")),
    done: answer.headers.get("X-End-Of-Output") === "true",
  };
}

/** @param {Run[]} line */
const styled = (line) =>
  line.map(({ text, style }) => (style ? make("span", { class: style }, text) : text));

/** Returns the line with its matches marked, or null if it has none. @param {Run[]} line @param {RegExp} wanted */
function marked(line, wanted) {
  const parts = [];
  let at = 0;
  for (const match of line
    .map((run) => run.text)
    .join("")
    .matchAll(wanted)) {
    const end = match.index + match[0].length;
    parts.push(styled(sliceLine(line, at, match.index)), make("mark", {}, match[0]));
    at = end;
    if (parts.length >= 2 * MAX_MARKS) break;
  }
  return parts.length > 0 ? [parts, styled(sliceLine(line, at))] : null;
}

function draw() {
  if (!reading) return;
  control("output-part").className = "";
  const pre = control("output"),
    search = control("output-search").value,
    wanted = new RegExp(search.replace(/[.*+?^${}()|[\]\\]/g, "\\$&"), "gi"),
    screen = screenOf(reading.text);
  const lines = search
    ? screen.map((line) => marked(line, wanted)).filter(Boolean)
    : screen.map(styled);
  const atEnd = pre.scrollTop + pre.clientHeight >= pre.scrollHeight - 8;
  showIn(
    "output",
    lines.slice(-MAX_LINES).map((line, i) => [i > 0 && "\n", line]),
  );
  if (atEnd) pre.scrollTop = pre.scrollHeight;
  const size = reading.offset ? count(reading.offset, "byte") : "empty",
    partial = reading.text.length >= KEPT || lines.length > MAX_LINES;
  showIn(
    "output-note",
    reading.waits && `up to attempt ${reading.attempt}: `,
    `${size}${reading.done || reading.waits ? "" : " so far"}`,
    search && `; ${count(lines.length, "matching line")}`,
    partial && "; only the end is shown, so use Download for the full output",
  );
}

/** Fetches new output, from the beginning after a restart or a requeue. @param {Resource} job */
export async function refreshOutput(job) {
  const fresh = newReading(job);
  if (
    reading?.id !== fresh.id ||
    reading?.attempt !== fresh.attempt ||
    reading?.waits !== fresh.waits ||
    reading?.stream !== fresh.stream
  ) {
    reading = fresh;
    draw();
  }
  const mine = reading;
  if (!mine || mine.busy || mine.done) return;
  mine.busy = true;
  try {
    const before = mine.offset;
    for (let pieces = 0; pieces < 16 && !mine.done; pieces++) {
      const { bytes, next, done } = await piece(mine, mine.offset);
      Object.assign(mine, { offset: next, done });
      if (bytes.byteLength === 0) break;
      mine.text = (mine.text + mine.decoder.decode(bytes, { stream: true })).slice(-KEPT);
    }
    if (reading === mine && (mine.offset !== before || mine.done || before === 0)) draw();
  } catch (error) {
    const { message, status } = /** @type {Resource} */ (error);
    if (reading !== mine) return;
    showIn("output-note", message);
    if (status === 403) control("output-part").className = "refused";
  } finally {
    mine.busy = false;
  }
}

async function download() {
  const source = reading;
  if (!source) return;
  const parts = [];
  for (let offset = 0; ;) {
    const { bytes, next } = await piece(source, offset);
    if (bytes.byteLength === 0) break;
    if (next > MAX_DOWNLOAD)
      throw new Error(`The output exceeds 256 MiB. Use: xce logs ${source.id}`);
    parts.push(bytes);
    offset = next;
  }
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  const name = `xce-${source.id}.${source.stream === "stderr" ? "err" : "out"}`;
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

control("output-search").addEventListener("input", draw);
control("output-download").addEventListener("click", () =>
  download().catch((error) => showIn("output-note", error.message)),
);
