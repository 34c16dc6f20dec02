// Changes of the cluster: each is sent until it has an answer, under one Idempotency-Key. What is under way stays
// in this tab's storage, so that neither a dying primary nor a reload loses a change or does it twice.
import { ask } from "./api.js";
import { byId, make, show } from "./dom.js";
import { dropDraft } from "./drafts.js";
import { CHANGES, store, stored } from "./identity.js";
import { count } from "./words.js";

const AT_ONCE = 8,
  PAUSE_MS = 500,
  MOST_PAUSE_MS = 5000,
  REFUSED_SHOWN = 5,
  NOTICES_SHOWN = 20;
const work = { changes: [], sending: false, after: () => {} };
const newKey = () =>
  [...crypto.getRandomValues(new Uint8Array(16))]
    .map((byte) => byte.toString(16).padStart(2, "0"))
    .join("");
const pause = (ms) => new Promise((wake) => setTimeout(wake, ms));

// An unknown outcome stays until the user closes it.
function keep() {
  const open = work.changes.filter((change) => !change.over || change.unknown);
  store(CHANGES, open.length > 0 && open);
}

async function sendOne(change, at) {
  const answer = await insist(change, change.requests[at], at);
  if (answer?.notices)
    change.notices = [...new Set([...(change.notices ?? []), ...answer.notices])].slice(0, NOTICES_SHOWN + 1);
  return answer;
}

// Sends one request until the cluster has said yes or no. Once an attempt may have been applied, only the cluster's
// answer under the same key makes the outcome known: a later attempt that does not reach the cluster says nothing.
async function insist(change, request, at) {
  let unsure = change.resumed,
    problem = "";
  for (let rest = PAUSE_MS; !change.stopped; rest = Math.min(MOST_PAUSE_MS, rest * 1.5)) {
    try {
      const answer = await ask(`/api/v1/${request.path}`, {
        method: request.method || "POST",
        body: request.body,
        key: `${change.key}-${at}`,
      });
      change.waits = "";
      return await answer.json();
    } catch ({ status, code, retryable, message }) {
      // A server error without a problem body comes from a proxy; the key makes a repetition safe.
      unsure ||= !status || (status >= 500 && !(status === 503 && code));
      // An outdated request is safe to repeat, but would be refused again, or applied when nobody expects it.
      if (code === "E_XCE_STALE" || !(retryable ?? !(status < 500))) {
        unsure &&= status >= 500 || status === 401 || status === 403;
        problem = message;
        break;
      }
      change.unsure ||= unsure;
      change.waits = change.unsure ? "it may have been applied" : message;
      showWork();
      await pause(rest);
    }
  }
  if (unsure) change.unknown = (change.unknown ?? 0) + 1;
  if (unsure) change.refused.unshift(`${request.name}: may have been applied${problem && ` (${problem})`}`);
  else change.refused.push(`${request.name}: ${problem || "not applied"}`);
  return null;
}

async function send(change) {
  let next = change.done,
    answer = null;
  const ended = new Set();
  await Promise.all(
    Array.from({ length: AT_ONCE }, async () => {
      while (next < change.requests.length) {
        const at = next++;
        answer = await sendOne(change, at);
        if (change.stopped && !answer) break;
        ended.add(at);
        const before = change.done;
        while (ended.delete(change.done)) change.done++; // all up to here have their answers
        if (Math.floor(before / 100) !== Math.floor(change.done / 100)) keep();
        showWork();
      }
    }),
  );
  change.over = true;
  if (change.refused.length === 0) dropDraft(change.title, change.draft);
  keep();
  showWork();
  work.after(change, answer);
}

function outcome({ refused, unknown = 0, stopped, done, requests }) {
  if (refused.length === 0) return "done";
  return [
    stopped
      ? `stopped${requests.length > 1 ? ` after ${done} of ${requests.length}` : ""}`
      : refused.length > unknown && count(refused.length - unknown, "refusal"),
    unknown > 0 && count(unknown, "unknown outcome"),
  ]
    .filter(Boolean)
    .join(", ");
}

function showWork() {
  show(
    byId("changes"),
    work.changes.map((change) => {
      const all = change.requests.length,
        { over } = change;
      const end = () => {
        change.stopped = true;
        if (over) work.changes = work.changes.filter((one) => one !== change);
        keep();
        showWork();
      };
      return make(
        "li",
        {
          key: change.key,
          class: change.refused.length ? "failed" : over ? "done" : "waiting",
        },
        make(
          "span",
          {},
          `${change.title.replace("?", "")}: `,
          over ? outcome(change) : all > 1 ? `${change.done} of ${all}` : "sent",
          !over && change.waits && ` – ${change.waits}`,
          !over && (change.stopped ? "; stopping" : change.waits && "; retrying until there is a response"),
        ),
        change.notices?.map((notice, i) => make("small", {}, i < NOTICES_SHOWN ? notice : "... and more")),
        change.refused.length > 0 &&
          make(
            "small",
            {},
            change.refused.slice(0, REFUSED_SHOWN).join("; "),
            change.refused.length > REFUSED_SHOWN && "; ...",
          ),
        make("button", { type: "button", onclick: end }, over ? "Close" : "Stop"),
      );
    }),
  );
}

// Sends the requests. Returns why the cluster has refused them, if it is certain that nothing was applied.
export async function startChange(title, requests, draft) {
  const change = { key: newKey(), title, requests, draft, done: 0, refused: [] };
  work.changes = [
    ...work.changes.filter((one) => !one.over || one.unknown || (one.refused.length > 0 && one.title !== title)),
    change,
  ];
  keep();
  showWork();
  await send(change);
  return requests.length === 1 && !change.unknown && !change.stopped && change.refused[0];
}

// Goes on with what a reload has interrupted. `after` hears of each change that has ended, with the last answer.
export function resumeChanges(after) {
  work.after = after;
  work.changes = stored(CHANGES) ?? [];
  for (const change of work.changes) if (!change.over) send(Object.assign(change, { resumed: true }));
  showWork();
}
