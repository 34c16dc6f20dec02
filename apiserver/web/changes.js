// Changes of the cluster: each says first what it will touch, then is sent until it has an answer, under one Idempotency-Key. What is under way stays
// in this tab's storage, so that neither a dying primary nor a reload loses a change or does it twice.
import { ask } from "./api.js";
import { byId, make, show } from "./dom.js";
import { count } from "./words.js";

const STORE = "xce-changes",
  AT_ONCE = 8,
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

function keep() {
  const open = work.changes.filter((change) => change.done < change.requests.length);
  try {
    sessionStorage.setItem(STORE, JSON.stringify(open));
  } catch {
    /* full: a reload would forget it */
  }
}

// Sends a request, and then those in its `rest`, until one of them fails.
async function sendInOrder(change, at) {
  const request = change.requests[at];
  const sendOne = async (one, key) => {
    const answer = await insist(change, one, key);
    if (answer?.notices)
      change.notices = [...new Set([...(change.notices ?? []), ...answer.notices])].slice(0, NOTICES_SHOWN + 1);
    return answer;
  };
  let answer = await sendOne(request, at);
  for (const [i, next] of (request.rest ?? []).entries())
    if (answer) answer = await sendOne(next, `${at}-${i}`);
  return answer;
}

// Sends one request until the cluster has said yes or no.
async function insist(change, request, at) {
  for (let rest = PAUSE_MS; !change.stopped; rest = Math.min(MOST_PAUSE_MS, rest * 1.5)) {
    try {
      const answer = await ask(`/api/v1/${request.path}`, {
        method: request.method || "POST",
        body: request.body,
        key: `${change.key}-${at}`,
      });
      change.waits = "";
      return answer.json();
    } catch (error) {
      // A server error without a problem body comes from a proxy; the key makes a repetition safe.
      const again = error.retryable ?? error.status >= 500;
      if (error.status && error.status !== 401 && !again) {
        const unknown = error.status >= 500;
        if (unknown) change.unknown = (change.unknown ?? 0) + 1;
        change.refused.push(
          `${request.name}${unknown ? " may have been applied" : ""}: ${error.message}`,
        );
        return null;
      }
      change.waits = error.status ? error.message : "the server is not responding";
      showWork();
      await pause(rest);
    }
  }
  return null;
}

async function send(change) {
  let next = change.done,
    answer = null;
  const ended = new Set();
  await Promise.all(
    Array.from({ length: AT_ONCE }, async () => {
      while (next < change.requests.length && !change.stopped) {
        const at = next++;
        answer = await sendInOrder(change, at);
        ended.add(at);
        const before = change.done;
        while (ended.delete(change.done)) change.done++; // all up to here have their answers
        if (
          change.done === change.requests.length ||
          Math.floor(before / 100) !== Math.floor(change.done / 100)
        )
          keep();
        showWork();
      }
    }),
  );
  if (change.stopped) work.changes = work.changes.filter((one) => one !== change);
  keep();
  showWork();
  work.after(change, answer);
}

function failures({ refused, unknown = 0 }) {
  return [
    refused.length > unknown && count(refused.length - unknown, "refusal"),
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
        over = change.done === all;
      const end = () => {
        change.stopped = true;
        work.changes = work.changes.filter((one) => one !== change);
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
          over
            ? change.refused.length
              ? failures(change)
              : "done"
            : all > 1
              ? `${change.done} of ${all}`
              : "sent",
          !over && change.waits && ` – ${change.waits}; retrying until there is a response`,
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

function start(title, requests) {
  const change = { key: newKey(), title, requests, done: 0, refused: [] };
  work.changes = [
    ...work.changes.filter((one) => one.done < one.requests.length || one.refused.length > 0),
    change,
  ];
  keep();
  showWork();
  send(change);
}

// Goes on with what a reload has interrupted. `after` hears of each change that has ended, with the last answer.
export function resumeChanges(after) {
  work.after = after;
  work.changes = JSON.parse(sessionStorage.getItem(STORE) || "[]");
  for (const change of work.changes) send(change);
  showWork();
}

// Asks whether to do it. `what` are elements or text that say what will be touched; `requests` have name, path, method and body, or are made by a
// function when the dialog is confirmed, from its form. That function may be asynchronous, and returns null to keep the dialog open.
export function propose(title, what, button, requests) {
  const dialog = byId("proposal"),
    form = byId("proposal-form");
  byId("proposal-title").textContent = title;
  show(byId("proposal-what")); // forgets what was typed into an earlier one
  show(byId("proposal-what"), what);
  byId("proposal-do").textContent = button;
  form.onsubmit = async (event) => {
    if (event.submitter !== byId("proposal-do")) return;
    event.preventDefault();
    const proposed = form.onsubmit;
    const made = await (typeof requests === "function" ? requests(new FormData(form)) : requests);
    // Meanwhile, a second click may have sent it, or the user may have left the dialog.
    if (!made || !dialog.open || form.onsubmit !== proposed) return;
    dialog.close();
    if (made.length > 0) start(title, made);
  };
  dialog.showModal();
}
