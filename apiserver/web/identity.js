// Whose page this is. A loaded page has one token for its whole life. Another token, or none, loads
// the page again, so that no cache, view or waiting change passes from one user to the next.

const TOKEN = "xce-token",
  REASON = "xce-sign-in-reason",
  LINK = "#token=";
/** The key of the changes that have no answer yet. They end with their token. */
export const CHANGES = "xce-changes";
let ended = false;

/** Keeps a value for this tab, or removes it. @param {string} key @param {unknown} value */
export function store(key, value) {
  try {
    if (ended) return;
    if (value) sessionStorage.setItem(key, JSON.stringify(value));
    else sessionStorage.removeItem(key);
  } catch {
    // The storage is full, so a reload forgets the value.
  }
}

/** @param {string} key */
export const stored = (key) => JSON.parse(sessionStorage.getItem(key) ?? "null");

/** @param {string} next "" is no token. @param {string} reason For the sign-in dialog. */
function setToken(next, reason = "") {
  // A browser refuses to send a header with other characters.
  if (/[^!-~]/.test(next)) return setToken("", "the token is not a JWT; copy all of it again");
  const dropped =
    stored(CHANGES) && "changes without an answer were dropped, so check their result";
  store(REASON, [reason, dropped].filter(Boolean).join("; "));
  store(CHANGES, null);
  sessionStorage.setItem(TOKEN, next);
}

const currentToken = () => sessionStorage.getItem(TOKEN) ?? "";

/** Takes the token out of a link, and so out of the browser's history. */
function followLink() {
  if (!location.hash.startsWith(LINK)) return;
  const linked = new URLSearchParams(location.hash.slice(1)).get("token") ?? "";
  history.replaceState(null, "", location.pathname + location.search);
  if (linked !== currentToken()) setToken(linked);
}

followLink();
export const token = currentToken();
/** Why the previous token ended, or null. */
export const signInReason = stored(REASON);

function reload() {
  ended = true;
  document.body.hidden = true;
  location.reload();
}

/** Gives the tab another token, or none. @param {string} next @param {string} [reason] */
export function become(next, reason) {
  if (ended) return;
  setToken(next, reason);
  reload();
}

/** Also forgets what the user has typed. */
export function signOut() {
  const changes = stored(CHANGES);
  sessionStorage.clear();
  store(CHANGES, changes); // so that the sign-in dialog says that they were dropped
  become("");
}

// The Back button can bring back a page that was loaded with an earlier token.
for (const event of ["hashchange", "pageshow"])
  addEventListener(event, () => {
    followLink();
    if (currentToken() !== token && !ended) reload();
  });
