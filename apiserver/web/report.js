// The report page: usage, utilization, efficiency and failures in a month, from the ledger.
import { ask, get } from "./api.js";
import { make } from "./dom.js";
import { keptFor } from "./lists.js";
import { showIn, table } from "./parts.js";
import { capitalized, inHours, MAX_ROWS, siteReport, TOPICS } from "./site_report.js";
import { span } from "./words.js";

/** @typedef {import("./parts.js").Resource} Resource */

const POOL_COLUMNS = [
  ["pool/hosts", "Pool hosts"],
  ["pool/cost", "Pool cost"],
];
const KEEP_MS = 30000,
  GPU_TYPE = "gres/gpu:",
  GROUPS = ["account,user", "account", "user", "queue"];
let failedDownload = { query: "", message: "" };

/** A recent report. One that is refused has no rows, and the refusal as its notice. */
export const reportOf = keptFor(KEEP_MS, (/** @type {string} */ path) =>
  get(path).catch((error) => {
    if (![400, 403, 404].includes(error.status)) throw error;
    return { rows: [], notices: [`cannot read the usage: ${error.message}`] };
  }),
);

/** @param {string} time */
const inUtc = (time) =>
  new Date(time).toLocaleString([], { dateStyle: "medium", timeStyle: "short", timeZone: "UTC" });

/** The covered period and the notices. @param {Resource} report */
export const notesOf = (report, unit = "used") => [
  report.total &&
    make(
      "p",
      { class: "quiet" },
      `Hours ${unit} from ${inUtc(report.since_time)} to ${inUtc(report.until_time)} (UTC).`,
    ),
  ...report.notices.map((/** @type {string} */ text) => make("p", {}, `Note: ${text}`)),
];

/** @param {string} query @param {string} name */
async function download(query, name) {
  try {
    const answer = await ask(`/api/v1/${query}&format=csv`);
    const href = URL.createObjectURL(await answer.blob());
    Object.assign(document.createElement("a"), { href, download: `xce-${name}.csv` }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000);
    failedDownload.query = "";
  } catch (error) {
    failedDownload = { query, message: `The download failed. ${error}` };
  }
}

/** The last five years, newest first. */
function months() {
  const now = new Date();
  return Array.from({ length: 60 }, (_, ago) =>
    new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - ago)).toISOString().slice(0, 7),
  );
}

/**
 * A list that sets one parameter of the address.
 * @param {string} label @param {string} name @param {string} value @param {string[]} choices
 */
function chooser(label, name, value, choices) {
  const onChange = (/** @type {Event} */ event) => {
    const address = new URLSearchParams(location.search);
    address.set(name, /** @type {HTMLSelectElement} */ (event.target).value);
    if (name === "topic") address.delete("by");
    history.pushState(null, "", `?${address}`);
    dispatchEvent(new PopStateEvent("popstate"));
  };
  const options = [...new Set([...choices, value])].map((one) =>
    make("option", { value: one }, one),
  );
  return make("label", {}, `${label} `, make("select", { name, value, onChange }, options));
}

/** @param {Resource} row @param {string} name */
const nameOf = (row, name) =>
  name === "account" ? "\u2003".repeat(row.depth) + (row.account || "(none)") : row[name];

/** @param {Resource} report @param {string[]} names */
function hoursTable({ rows, total }, names) {
  const types = Object.keys(total.used_s).filter((name) => name.startsWith(GPU_TYPE));
  const pools = POOL_COLUMNS.filter(() => total.used_s["pool/hosts"]);
  const figures = (/** @type {Resource} */ row) => [
    row.jobs,
    ...["cpu", "gres/gpu", ...types].map((resource) => inHours(row.used_s[resource])),
    inHours(row.used_s.mem / 1024),
    inHours(row.used_s.billing),
    ...[row.failed_s, row.preempted_s].flatMap((lost) => [lost.cpu, lost["gres/gpu"]].map(inHours)),
    span(row.mean_wait_s * 1000),
    span(row.max_wait_s * 1000),
    ...pools.map(([resource]) => inHours(row.used_s[resource])),
  ];
  const cells = (/** @type {Resource} */ row) => [
    ...names.map((name) => nameOf(row, name)),
    ...figures(row),
  ];
  return table(
    "Hours",
    [
      ...names.map(capitalized),
      ...["Jobs", "CPU", "GPU", ...types.map((type) => type.replace(GPU_TYPE, "GPU "))],
      ...["Memory (GiB)", "Billing", "Failed CPU", "Failed GPU", "Preempted CPU", "Preempted GPU"],
      ...["Mean wait", "Longest wait"],
      ...pools.map(([, title]) => title),
    ],
    [
      ...rows.slice(0, MAX_ROWS).map(cells),
      [...names.map((_, i) => (i === 0 ? "(total)" : "")), ...figures(total)],
    ],
  );
}

export async function refreshReport() {
  const search = location.search,
    address = new URLSearchParams(search),
    month = address.get("month") || months()[0],
    name = Object.keys(TOPICS).find((one) => one === address.get("topic")),
    groups = name ? TOPICS[name].groups : GROUPS,
    by = address.get("by") || groups[0],
    query = `report${name ? `/${name}` : ""}?${new URLSearchParams({ month, by })}`,
    file = name ? `${name}-${month}` : month;
  const report = await reportOf(query);
  if (location.search !== search) return;
  document.title = "Report – XCE";
  showIn(
    "job",
    make(
      "div",
      { class: "bar" },
      make("h2", {}, "Report"),
      chooser("Of", "topic", name ?? "usage", ["usage", ...Object.keys(TOPICS)]),
      chooser("Month (UTC)", "month", month, months()),
      chooser("By", "by", by, groups),
      make("button", { type: "button", onClick: () => download(query, file) }, "Download CSV"),
    ),
    failedDownload.query === query && make("p", { role: "alert" }, failedDownload.message),
    notesOf(report, name && TOPICS[name].unit),
    report.rows.length > MAX_ROWS &&
      make("p", {}, `Showing ${MAX_ROWS} of ${report.rows.length} rows. The CSV has all of them.`),
    report.total &&
      (name ? siteReport(name, report, by.split(",")) : hoursTable(report, by.split(","))),
  );
}
