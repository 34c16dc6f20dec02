// What the user has typed into dialogs, by their titles. A draft stays until its change succeeds,
// also across a reload or a new token of the same user.
import { store, stored } from "./identity.js";

/** @typedef {Record<string, string>} Draft The fields that are not empty. */

const DRAFTS = "xce-drafts",
  OWNER = "xce-drafts-owner";
let claimed = false; // until then, the stored drafts may be another user's

/** Drops the drafts of any other user. @param {string} user */
export function claimDrafts(user) {
  if (stored(OWNER) !== user) store(DRAFTS, null);
  store(OWNER, user);
  claimed = true;
}

/** @param {string} title @returns {Draft} */
export const draftOf = (title) => (claimed && stored(DRAFTS)?.[title]) || {};

/** @param {string} title @param {Draft | undefined} draft */
export const setDraft = (title, draft) =>
  claimed && store(DRAFTS, { ...stored(DRAFTS), [title]: draft });

/** Keeps a draft that was edited after it was sent. @param {string} title @param {Draft} sent */
export function dropDraft(title, sent) {
  if (JSON.stringify(draftOf(title)) === JSON.stringify(sent)) setDraft(title, undefined);
}
