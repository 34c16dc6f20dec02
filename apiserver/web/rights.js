// What the signed-in user may do, so that the page offers nothing that would be refused.

/** @typedef {import("./parts.js").Resource} Resource */

/** The answer of /whoami. @type {Resource | null} */
let who = null;

/** @param {Resource | null} person */
export function setWho(person) {
  who = person;
}
export const ownName = () => who?.user;
export const ownHome = () => who?.home;
/** What a login shell would set; nothing if the server does not know the user's home. */
export const loginVariables = () =>
  ownHome() ? { HOME: ownHome(), USER: ownName(), LOGNAME: ownName() } : {};
export const ownToken = () => who?.token_id;
export const hidesJobs = () => Boolean(who?.hidden?.includes("jobs"));
/** @param {string} noun */
export const visible = (noun) => (hidesJobs() ? `${noun} that you may see` : noun);
export const mayChange = () => Boolean(who) && who?.role !== "viewer";
/** Whether a right covers everything. @param {string} right */
export const may = (right) =>
  who?.role === "admin" || (mayChange() && who?.rights?.[right] === "all");
/** @param {string} owner */
export const mayReadOutput = (owner) => who?.user === owner || may("job_contents");
/** @param {string} owner @param {string} [account] */
export const mayControl = (owner, account) =>
  may("control_jobs") ||
  (mayChange() && (who?.user === owner || Boolean(who?.coordinated?.includes(account))));
