// The one state of the connection to the cluster, which every page checks before it reads.
import { get } from "./api.js";
import { make } from "./dom.js";
import { showIn } from "./parts.js";
import { count } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

// There may be one on the other side of a partition.
const NO_PRIMARY = "no primary controller was found";

/** Replaces what the last primary said about the controllers. @param {Resource[]} controllers */
function showOutage(controllers) {
  const reached = controllers.filter((one) => one.responds).length;
  showIn(
    "outage",
    `The API server finds no primary controller. It reaches ${reached} of `,
    `${count(controllers.length, "controller")}. A majority must be running and connected. `,
    "Until then, running jobs continue, and changes wait.",
  );
  showIn("troubles");
  showIn("controllers-note");
  showIn(
    "controllers",
    controllers.map(({ address, condition }) =>
      make("li", { class: "down" }, make("b", {}, address), make("span", {}, condition)),
    ),
  );
}

/** Returns the primary's status of the cluster, or throws why there is none. */
export async function readCluster() {
  const cluster = await get("cluster").catch((error) => ({ error }));
  const found =
    !cluster.leader_id &&
    (!cluster.error || cluster.error.status === 503) &&
    (await get("cluster/controllers").catch(() => null));
  if (found && !found.primary_found) {
    showOutage(found.controllers);
    throw new Error(NO_PRIMARY);
  }
  showIn("outage");
  if (cluster.leader_id) return cluster;
  throw cluster.error ?? new Error(NO_PRIMARY);
}
