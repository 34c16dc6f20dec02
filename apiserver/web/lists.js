// Reads long lists of jobs in a bounded number of requests, and keeps costly reads for a while.
import { get } from "./api.js";

/** @typedef {import("./parts.js").Resource} Resource */

export const PAGE_ROWS = 1000;

/**
 * Repeats a read after a 503, so that a busy server does not void the other reads of a page.
 * @template T @param {() => Promise<T>} read @returns {Promise<T>}
 */
export const patiently = (read, tries = 10) =>
  read().catch(async (error) => {
    if (error.status !== 503 || tries === 1) throw error;
    await new Promise((done) => setTimeout(done, 1000));
    return patiently(read, tries - 1);
  });

/**
 * Returns the jobs on the first `pages` pages, without steps, whether there are more, and the
 * revision of the first page. That is an old one if the browser has kept the page, unless `fresh`.
 * @param {string} query Such as "jobs?state=PENDING". @param {string[]} fields @param {number} pages
 * @returns {Promise<{ jobs: Resource[], more: boolean, revision: number }>}
 */
export async function firstPages(query, fields, pages, fresh = false) {
  const jobs = [];
  let token = "",
    revision = 0;
  for (let read = 0; read < pages && (read === 0 || token); read++) {
    const path =
      `${query}&steps=none&limit=${PAGE_ROWS}&fields=${fields.join()}` +
      (token && `&page_token=${encodeURIComponent(token)}`);
    const page = await patiently(() => get(path, fresh));
    revision ||= page.revision;
    jobs.push(...page.jobs);
    token = page.next_page_token || "";
  }
  return { jobs, more: Boolean(token), revision };
}

/**
 * Returns a function like `read` that repeats its last answer for `ms`, if it has the same key.
 * @template K, T @param {number} ms @param {(key: K) => Promise<T>} read
 * @returns {(key: K) => Promise<T>}
 */
export function keptFor(ms, read) {
  /** @type {{ key: K, until: number, answer: Promise<T> } | null} */
  let last = null;
  return (key) => {
    if (last && last.key === key && Date.now() < last.until) return last.answer;
    const mine = (last = { key, until: Infinity, answer: read(key) });
    mine.answer.then(
      () => (mine.until = Date.now() + ms),
      () => (mine.until = 0),
    );
    return mine.answer;
  };
}

/** @template T, K @param {T[]} items @param {(item: T) => K} keyOf @returns {Map<K, T[]>} */
export function groupBy(items, keyOf) {
  const groups = new Map();
  for (const item of items) {
    const key = keyOf(item);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key).push(item);
  }
  return groups;
}
