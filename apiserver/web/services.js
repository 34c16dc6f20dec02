// The page of services: the address and the replicas of each, and why one has failed.
import { get } from "./api.js";
import { make } from "./dom.js";
import { dateTime, facts, hostLinks, showIn, table } from "./parts.js";
import { propose } from "./proposal.js";
import { mayControl } from "./rights.js";
import { ago } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

/** @param {Resource} replica */
function row({ job_id, revision, phase, job_state, job_reason, host, since_time }) {
  const waits = job_state === "PENDING" || job_state === "HELD";
  return [
    make("a", { href: `?job=${job_id}` }, String(job_id)),
    revision,
    waits ? `waiting: ${job_reason}` : phase,
    host && hostLinks([host]),
    ago(since_time),
  ];
}

/** @param {Resource} service */
function stopButton({ name, user }) {
  const path = `services/${name}?user=${encodeURIComponent(user)}`,
    effect = "Its jobs are killed, and its address stops working.",
    onclick = () =>
      propose(`Stop service ${name}?`, effect, "Stop", [{ name, path, method: "DELETE" }]);
  return make("button", { type: "button", class: "danger", onclick }, "Stop");
}

// The address is no link, because a service refuses requests that come from another page.
/** @param {Resource} service @param {string} domain */
function section(service, domain) {
  /** @type {Resource[]} */
  const replicas = service.replicas;
  const ready = replicas.filter((one) => one.phase === "ready").length,
    port = location.port && `:${location.port}`;
  return make(
    "div",
    { key: service.label, class: "pool" },
    make("h2", {}, service.name, make("small", {}, `service of ${service.user}`)),
    facts([
      ["Address", `${location.protocol}//${service.label}.${domain}${port}/`],
      ["Ready", service.stopping ? "stopping" : `${ready} of ${service.wanted}`],
      ["Last failure", service.reason],
      ["Next start", Date.parse(service.retry_time) > Date.now() && dateTime(service.retry_time)],
      ["Revision", `${service.revision}, since ${dateTime(service.updated_time)}`],
      ["Restarts", String(service.restarts)],
      ["Callers", [service.user, ...service.allowed_users].join(", ")],
    ]),
    table(
      `Replicas of ${service.name}`,
      ["Job", "Revision", "State", "Host", "Since"],
      replicas.map(row),
      "It has no replicas now.",
    ),
    mayControl(service.user, service.account) &&
      !service.stopping &&
      make("p", { class: "actions" }, stopButton(service)),
  );
}

export async function refreshServices() {
  const { services, domain } = await get("services");
  if (new URLSearchParams(location.search).get("view") !== "services") return;
  document.title = "Services – XCE";
  showIn(
    "job",
    services.length
      ? services.map((/** @type {Resource} */ service) => section(service, domain))
      : "There are no services that you may see. 'xce serve' starts one.",
  );
}
