// The dialog before a change of jobs. It shows the server's dry run of the very request that it
// sends, and that request fails if the server would by then do something else. Jobs that merely
// start or end do not hold up a change of many jobs, because a busy array could never be killed.
import { ask } from "./api.js";
import { groupBy } from "./lists.js";
import { objectToUnseen, propose } from "./proposal.js";
import { loginVariables } from "./rights.js";
import { kindOf } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

const MAX_NAMED = 6,
  MAX_REFUSALS = 3;
/** @type {Record<string, string>} */
const EFFECTS = {
  changed: "Affected",
  cancelled: "Cancelled before starting",
  stopped: "Stopped while running",
  restarted: "Stopped and started again, losing progress",
  timed_out: "Ended at once, for having run longer than that",
};

/** @param {Resource} one */
const headingOf = ({ effect, state, downstream }) =>
  (EFFECTS[effect] ?? (state === "COMPLETED" ? "Run again, although completed" : "Run again")) +
  (downstream ? " (downstream)" : "");

// Which of an array's tasks wait or run changes all the time, so they are not listed.
/** @param {Resource} one */
const nameOf = ({ name, label, array_id, effect, state }) =>
  array_id && effect !== "repeated" && !/\[\d+\]$/.test(label)
    ? `the ${kindOf(state)} tasks of ${name || "array"} ${array_id}`
    : `${name || "job"} ${label}`;

/** @param {string[]} texts @param {number} most @param {string} separator */
const firstOf = (texts, most, separator) =>
  texts.slice(0, most).join(separator) +
  (texts.length > most ? ` and ${texts.length - most} more` : "");

/** @param {Resource} one */
const isDone = ({ effect }) => effect !== "refused" && effect !== "unchanged";

/** Whether a user who has asked for the change can hardly be surprised. @param {Resource} one */
const isExpected = ({ effect, state, downstream }) =>
  ["unchanged", "changed", "cancelled", "stopped"].includes(effect) ||
  (effect === "repeated" && state !== "COMPLETED" && !downstream);

/** A change of a whole array passes over the tasks that it does not suit. @param {Resource} body @param {Resource[]} effects */
function relevant(body, effects) {
  const changed = new Set(effects.filter(isDone).map((one) => one.array_id));
  const passesOver = (/** @type {Resource} */ one) =>
    body.action !== "requeue" && one.array_id && changed.has(one.array_id);
  return effects.filter((one) => isDone(one) || (one.message && !passesOver(one)));
}

/** @param {Resource[]} effects @param {Resource[]} previews */
function wordsOf(effects, previews) {
  const lines = [...groupBy(effects.filter(isDone), headingOf)].map(
    ([heading, own]) => `${heading}: ${firstOf([...new Set(own.map(nameOf))], MAX_NAMED, ", ")}.`,
  );
  if (lines.length === 0) lines.push("This changes nothing.");
  const refusals = effects.filter((one) => !isDone(one)).map((one) => one.message);
  if (refusals.length > 0) lines.push(`Left out: ${firstOf(refusals, MAX_REFUSALS, "; ")}.`);
  if (previews.some((one) => one.omitted)) lines.push("More jobs are affected than are listed.");
  for (const one of previews)
    lines.push(...(one.notices ?? []).map((/** @type {string} */ text) => `Note: ${text}.`));
  return lines.join("\n");
}

/** Whether it can repeat or end jobs without the user asking for that. @param {Resource} body */
const isRisky = ({ action }) => action === "requeue" || action === "modify";

/** Whether it means many jobs, whichever of them wait or run by then. @param {Resource} body */
const isSweeping = ({ action, ids, arrays }) =>
  action !== "requeue" && (ids?.length !== 1 || arrays?.length > 0);

/** @param {Resource} body */
const complete = (body) =>
  body.action === "requeue" ? { ...body, archived_env: loginVariables() } : body;

/**
 * @param {string} title @param {import("./parts.js").View} what @param {string} button
 * @param {(form: FormData) => Resource[]} bodiesOf Of requests to /job-changes.
 * @param {{ warn?: import("./proposal.js").Warn, onSend?: () => void }} [more]
 */
export function proposeJobChange(title, what, button, bodiesOf, { warn, onSend } = {}) {
  /** The last dry run. */
  let last = { asked: "", digests: /** @type {string[]} */ ([]), isMild: false };
  /** @param {FormData} form */
  async function dryRun(form) {
    const bodies = bodiesOf(form).map(complete),
      previews = [];
    last = { asked: "", digests: [], isMild: false };
    if (bodies.length === 0) return "";
    try {
      for (const body of bodies) {
        const answer = await ask("/api/v1/job-changes/dry-run", { method: "POST", body });
        previews.push(await answer.json());
      }
    } catch (error) {
      const { status, message } = /** @type {Resource} */ (error);
      if (status >= 400 && status < 500) return `This would be refused: ${message}.`;
      throw error;
    }
    const effects = previews.flatMap((one, i) => relevant(bodies[i], one.effects)),
      warning = (await warn?.(form)) ?? "";
    last = {
      asked: JSON.stringify(bodies),
      digests: previews.map((one) => one.digest),
      isMild: !warning && effects.every(isExpected) && !previews.some((one) => one.notices),
    };
    return [wordsOf(effects, previews), warning].filter(Boolean).join("\n");
  }
  /** @param {Resource[]} bodies */
  const wasTried = (bodies) => last.asked === JSON.stringify(bodies);
  /** @param {string} warning @param {string} seen @param {FormData} form */
  function object(warning, seen, form) {
    const bodies = bodiesOf(form).map(complete);
    if (!wasTried(bodies) && bodies.some(isRisky))
      return "Nothing was sent, because its dry run has not succeeded.";
    if (wasTried(bodies) && last.isMild && (!seen || bodies.some(isSweeping))) return "";
    return objectToUnseen(warning, seen);
  }
  /** @param {FormData} form */
  function requests(form) {
    const bodies = bodiesOf(form).map(complete),
      isGuarded = bodies.some(isRisky) || !bodies.some(isSweeping),
      digests = isGuarded && wasTried(bodies) ? last.digests : [];
    onSend?.();
    return bodies.map((body, i) => ({
      name: bodies.length > 1 ? `part ${i + 1}` : button,
      path: "job-changes",
      body: { ...body, precondition: digests[i] },
    }));
  }
  propose(title, what, button, requests, dryRun, object);
}
