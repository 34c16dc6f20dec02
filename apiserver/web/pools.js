// The page of pools: their limits, cost and errors, and the phase of each host.
import { get } from "./api.js";
import { make } from "./dom.js";
import { dateTime, facts, hostLinks, showIn, table } from "./parts.js";
import { ago, asks, count, span } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

const SHOWN = 200; // hosts per pool

/** @param {number} amount */
const money = (amount) =>
  amount.toLocaleString("en", { minimumFractionDigits: 2, maximumFractionDigits: 6 });

/** @param {Resource} pool */
function section(pool) {
  const { name, status } = pool;
  const phases = Object.entries(status.phases).filter(([, hosts]) => hosts > 0);
  const spent = (/** @type {number} */ limit, /** @type {number} */ cost) =>
    limit ? `${money(limit)}, of which ${money(+cost.toFixed(2))} is spent` : "";
  /** @type {Resource[]} */
  const shown = status.instances.slice(0, SHOWN);
  return make(
    "div",
    { key: name, class: "pool" },
    make(
      "h2",
      {},
      name,
      make("small", {}, "pool"),
      status.error && make("span", { class: "state failed" }, "error"),
      status.at_spending_limit && make("span", { class: "state" }, "no money for more hosts"),
    ),
    facts([
      ["Error", status.error],
      ["No starts until", status.backing_off && dateTime(status.retry_time)],
      ["Hosts", phases.map(([phase, hosts]) => `${hosts} ${phase}`).join(", ") || "none"],
      ["Limits", `${pool.min_hosts} to ${pool.max_hosts}, ${count(pool.spares, "spare")}`],
      ["Each host", asks(pool)],
      ["Provider", pool.provider],
      ["Price", `${money(pool.price)} per host and hour`],
      ["Cost", `${money(+status.cost.toFixed(2))} for ${span(status.host_ms)} of host time`],
      ["Daily limit", spent(pool.daily_limit, status.day_cost)],
      ["Monthly limit", spent(pool.monthly_limit, status.month_cost)],
    ]),
    table(
      `Hosts of ${name}`,
      ["Host", "Phase", "Reason", "Jobs", "Requested"],
      shown.map((one) => [
        hostLinks([one.host]),
        one.phase,
        one.reason,
        one.running_jobs,
        ago(one.requested_time),
      ]),
    ),
    status.instances.length > SHOWN && `and ${status.instances.length - SHOWN} more`,
  );
}

export async function refreshPools() {
  const { pools } = await get("pools");
  if (new URLSearchParams(location.search).get("view") !== "pools") return;
  document.title = "Pools – XCE";
  showIn("job", pools.length ? pools.map(section) : "No pools are defined.");
}
