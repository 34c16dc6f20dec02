// The button that removes a reservation, on the usage page and on the timeline.
import { make } from "./dom.js";
import { propose } from "./proposal.js";
import { may } from "./rights.js";
import { nothingSeen, reservationWarning } from "./warnings.js";

/** @param {string} name */
export function removeButton(name) {
  const path = `reservations/${encodeURIComponent(name)}`,
    seen = nothingSeen();
  const onclick = () =>
    propose(
      `Remove reservation ${name}?`,
      "Other jobs can use its hosts.",
      "Remove",
      () => [{ name, path: `${path}?seen_index=${seen.index}`, method: "DELETE" }],
      () => reservationWarning(name, seen),
    );
  return may("reservations") && [" ", make("button", { type: "button", onclick }, "Remove")];
}
