// The dialog that comes before every change. It keeps what is typed, and sends nothing while the
// change has an effect that the user has not seen.
import { startChange } from "./changes.js";
import { byId } from "./dom.js";
import { draftOf, setDraft } from "./drafts.js";
import { showIn } from "./parts.js";

/** @typedef {import("./parts.js").Resource} Resource */
/** @typedef {Resource[] | null} Requests Each has a name, a path, and maybe a method and a body. */
/** @typedef {(form: FormData) => Promise<string>} Warn Reads the cluster; "" is no warning. */

const TYPING_MS = 250,
  UNCHECKED = "The effect of this change cannot be checked, because the cluster cannot be read.";
const dialog = /** @type {HTMLDialogElement} */ (byId("proposal")),
  form = /** @type {HTMLFormElement} */ (byId("proposal-form")),
  confirm = /** @type {HTMLElement} */ (byId("proposal-do")),
  clear = /** @type {HTMLElement} */ (byId("proposal-clear"));
const fields = () => /** @type {HTMLInputElement[]} */ ([...form.querySelectorAll("[name]")]);

/** @param {string} title */
function saveDraft(title) {
  const typed = fields().filter((field) => field.value);
  const draft = Object.fromEntries(typed.map((field) => [field.name, field.value]));
  setDraft(title, draft);
  return draft;
}

/** Objects to a warning that the user has not seen. @param {string} warning @param {string} seen */
export const objectToUnseen = (warning, seen) =>
  warning && warning !== seen ? "Nothing was sent. Confirm again to accept this." : "";

/**
 * Asks whether to make a change. `warn` runs when the dialog opens, after typing, and again on
 * confirmation. If `object` then has an objection, the dialog shows it and stays open.
 * @param {string} title @param {import("./parts.js").View} what @param {string} button
 * @param {Requests | ((form: FormData) => Requests | Promise<Requests>)} requests Null keeps the
 * dialog open.
 * @param {Warn} [warn]
 * @param {(warning: string, seen: string, form: FormData) => string} [object]
 */
export function propose(
  title,
  what,
  button,
  requests,
  warn = async () => "",
  object = objectToUnseen,
) {
  let shown = "",
    newest = 0,
    timer = 0;
  const isCurrent = () => form.onsubmit === submit;
  const check = async () => {
    clearTimeout(timer);
    if (!isCurrent()) return "";
    const turn = ++newest,
      warning = await warn(new FormData(form)).catch(() => UNCHECKED);
    if (turn === newest && isCurrent()) showIn("proposal-warning", (shown = warning));
    return warning;
  };
  /** @param {SubmitEvent} event */
  async function submit(event) {
    if (event.submitter !== confirm) return;
    event.preventDefault();
    showIn("proposal-do", "Checking…"); // which takes many seconds during an outage
    const seen = shown,
      data = new FormData(form),
      draft = saveDraft(title),
      warning = await check();
    if (isCurrent()) showIn("proposal-do", button);
    // Meanwhile, a second click may have sent it, or the user may have left the dialog.
    const isWanted = () => dialog.open && isCurrent();
    if (!isWanted()) return;
    const objection = object(warning, seen, data);
    if (objection) return showIn("proposal-problem", objection);
    const made = await (typeof requests === "function" ? requests(data) : requests);
    if (!made || !isWanted()) return;
    dialog.close();
    const refusal = made.length > 0 && (await startChange(title, made, draft));
    if (!refusal || clear.hidden || !isCurrent() || document.querySelector("dialog[open]")) return;
    showIn("proposal-problem", refusal);
    dialog.showModal();
  }
  for (const id of ["proposal-what", "proposal-warning", "proposal-problem"]) showIn(id);
  showIn("proposal-title", title);
  showIn("proposal-what", what);
  showIn("proposal-do", button);
  const draft = draftOf(title);
  for (const field of fields()) field.value = draft[field.name] ?? "";
  clear.hidden = fields().length === 0;
  form.onsubmit = submit;
  form.oninput = () => {
    saveDraft(title);
    showIn("proposal-problem");
    clearTimeout(timer);
    timer = window.setTimeout(check, TYPING_MS);
  };
  dialog.showModal();
  check();
}

// The second half of a double click must not accept a warning that the first half has caused.
confirm.addEventListener("click", (event) => event.detail > 1 && event.preventDefault());
clear.addEventListener("click", () => {
  form.reset();
  fields()[0].dispatchEvent(new Event("input", { bubbles: true }));
});
