// The button that removes a reservation, on the usage page and on the timeline.
import { make } from "./dom.js";
import { propose } from "./proposal.js";
import { may } from "./rights.js";
import { reservationWarning } from "./warnings.js";

/** @param {string} name */
export function removeButton(name) {
  const request = { name, path: `reservations/${encodeURIComponent(name)}`, method: "DELETE" };
  const onclick = () =>
    propose(
      `Remove reservation ${name}?`,
      "Other jobs can use its hosts.",
      "Remove",
      [request],
      () => reservationWarning(name),
    );
  return may("reservations") && [" ", make("button", { type: "button", onclick }, "Remove")];
}
