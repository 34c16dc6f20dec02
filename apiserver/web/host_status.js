// A host's status, from the state and the texts that the server gives. Pure.

/** @typedef {import("./parts.js").Resource} Resource A host, or a period of its history. */

/** A host in these phases is GONE, but has no outage. @param {Resource} host */
export const powerOf = (host) =>
  ["starting", "stopping"].find((phase) => phase === host.instance_of_pool?.phase);

/** Whether the host's worker is not connected. @param {Resource} host */
export const isAway = (host) => ["UNREACHABLE", "GONE"].includes(host.state);

/** Whether new jobs can start on the host. @param {Resource} host */
export const isInService = (host) => host.state === "UP" && !host.drained && !host.fault;

/** The state that `xce hosts` shows, in lower case. @param {Resource} host @returns {string} */
export const stateOf = (host) =>
  powerOf(host) ?? (host.reboot?.phase === "issued" ? "rebooting" : host.state.toLowerCase());

/** The server's reasons, each once. @param {Resource} host @returns {string} */
export function reasonsOf(host) {
  if (powerOf(host)) return host.instance_of_pool.reason;
  /** @type {Resource[]} */
  const gpus = host.hardware?.gpus ?? [];
  const reasons = [
    host.drain_reason,
    host.reboot?.failure,
    host.fault,
    ...gpus.map(
      (gpu) => (gpu.fault || gpu.warning) && `GPU ${gpu.number}: ${gpu.fault || gpu.warning}`,
    ),
  ];
  return [...new Set(reasons.filter(Boolean))].join("; ");
}

/** The state, and a drain that it does not show. @param {Resource} host @returns {string} */
export function statesOf(host) {
  const states = new Set([stateOf(host), host.drained && !powerOf(host) && "drained"]);
  return [...states].filter((state) => state && state !== "up").join(", ") || "up";
}

/** The state and the reasons, or "" if nothing is wrong. @param {Resource} host @returns {string} */
export function wrongWith(host) {
  if (powerOf(host)) return "";
  return [statesOf(host) !== "up" && statesOf(host), reasonsOf(host)].filter(Boolean).join(": ");
}

/** As `wrongWith`, for a period of a host's history. @param {Resource} period @returns {string} */
function wrongIn({ condition, drained, reason }) {
  if (["up", "starting", "stopping"].includes(condition)) return "";
  const states = new Set([condition === "down" ? "unreachable" : condition, drained && "drained"]);
  return [[...states].filter(Boolean).join(", "), reason].filter(Boolean).join(": ");
}

/**
 * The changes of a host's status, oldest first, up to its present one. The text is "" while nothing
 * is wrong.
 * @param {Resource} host @param {Resource[]} periods Of its history. @param {number} now
 */
export function statusHistory(host, periods, now) {
  const states = periods.map((one) => ({ from: Date.parse(one.start_time), text: wrongIn(one) })),
    last = states.at(-1),
    text = wrongWith({ ...host, hardware: null }); // a faulty GPU leaves its host in service
  if (text && last?.text && (periods.at(-1)?.condition === "down") === isAway(host)) {
    last.text = text; // which says more, such as that the host is gone
  } else {
    const since = text && (isAway(host) ? host.unreachable_time : host.drained_time);
    states.push({ from: Math.max(Date.parse(since) || now, last?.from ?? 0), text });
  }
  return states.filter((state, i) => state.text !== (states[i - 1]?.text ?? ""));
}

/**
 * Every count of hosts comes from here. A host is up if it is in service. One that a pool is
 * starting or stopping is not counted.
 * @param {Resource[]} hosts
 */
export function countHosts(hosts) {
  const up = hosts.filter(isInService);
  return {
    all: hosts.length - hosts.filter(powerOf).length,
    up: up.length,
    idle: up.filter((host) => host.running_jobs === 0).length,
  };
}
