// The last lines that a failed task wrote to its standard error.
import { ask } from "./api.js";
import { make } from "./dom.js";
import { screenOf } from "./terminal.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {import("./parts.js").View} View */

const PIECE = 1 << 16, // bytes per request
  MAX_LINES = 3,
  MAX_LINE_LENGTH = 300,
  MAX_KEPT = 100,
  RETRY_MS = 30000;

/** @param {number} id @param {number} offset */
async function piece(id, offset, limit = PIECE) {
  const path = `/api/v1/jobs/${id}/output?stream=stderr&offset=${offset}&limit=${limit}`;
  return (await ask(path)).arrayBuffer();
}

/**
 * Returns the last piece of the output. The server does not report the size, so this searches for
 * it like cli/commands/jobs/output_tail.h, with a number of reads that is logarithmic in it.
 * @param {number} id
 */
async function endOf(id) {
  let low = 0, // the size is between these
    high = Infinity;
  while (high - low > PIECE) {
    const at = high === Infinity ? 2 * low : Math.floor((low + high) / 2),
      bytes = await piece(id, at);
    if (at === 0 && bytes.byteLength < PIECE) return bytes;
    if (bytes.byteLength === 0) high = at;
    else low = at + bytes.byteLength;
    if (bytes.byteLength % PIECE > 0) break;
  }
  return piece(id, low - PIECE, 2 * PIECE);
}

/** @param {number} id */
const lastLines = async (id) =>
  screenOf(new TextDecoder().decode(await endOf(id)))
    .map((line) => line.map((run) => run.text).join(""))
    .filter((line) => line.trim())
    .slice(-MAX_LINES)
    .map((line) => (line.length > MAX_LINE_LENGTH ? `…${line.slice(-MAX_LINE_LENGTH)}` : line))
    .join("\n");

/** By job and attempt. @type {Map<string, { text?: string, problem?: string, until: number }>} */
const known = new Map();

/**
 * Returns what is known so far, so that a slow worker does not hold up the page, and calls `redraw`
 * when there is more.
 * @param {Resource} job A finished one. @param {() => void} redraw @returns {View}
 */
export function lastOutput(job, redraw) {
  const key = `${job.id} ${job.attempt}`,
    entry = known.get(key) ?? { until: 0 };
  if (entry.until < Date.now()) {
    if (known.size >= MAX_KEPT) known.clear();
    known.set(key, Object.assign(entry, { until: Infinity }));
    lastLines(job.id)
      .then(
        (text) => Object.assign(entry, { text }),
        ({ message, status }) =>
          Object.assign(entry, {
            problem: `cannot read the output: ${message}`,
            until: status < 429 ? Infinity : Date.now() + RETRY_MS,
          }),
      )
      .then(redraw);
  }
  if (entry.text) return make("pre", {}, entry.text);
  return make(
    "small",
    {},
    entry.text === "" ? "no output" : (entry.problem ?? "reading the output"),
  );
}
