// Requests to the REST interface.

const TOKEN = "xce-token",
  PATIENCE_MS = 12000;
let onUnauthorized = () => {};

export const whenUnauthorized = (listener) => {
  onUnauthorized = listener;
};
export const setToken = (token) => sessionStorage.setItem(TOKEN, token); // forgotten with the tab
export const hasToken = () => Boolean(sessionStorage.getItem(TOKEN));

// `xce up` prints an address with a token: it is for this tab, and not for the browser's history.
if (location.hash.startsWith("#token=")) {
  setToken(decodeURIComponent(location.hash.slice("#token=".length)));
  history.replaceState(null, "", location.pathname + location.search);
}

// An answer that is no error, else throws an Error with status, code and retryable as the interface tells them.
export async function ask(path, { method = "GET", body, key, cache } = {}) {
  const headers = {};
  if (hasToken()) headers.Authorization = `Bearer ${sessionStorage.getItem(TOKEN)}`;
  if (key) headers["Idempotency-Key"] = key;
  if (body) headers["Content-Type"] = "application/json";
  const answer = await fetch(path, {
    method,
    headers,
    cache,
    body: body && JSON.stringify(body),
    signal: AbortSignal.timeout(PATIENCE_MS),
  });
  if (answer.ok) return answer;
  const problem = await answer.json().catch(() => ({}));
  if (answer.status === 401) onUnauthorized(problem.detail);
  throw Object.assign(new Error(problem.detail || `${answer.status} ${answer.statusText}`), {
    status: answer.status,
    code: problem.code,
    retryable: problem.retryable,
  });
}

// `fresh` bypasses the browser's copy, whose ETag does not cover a host's load.
export const get = async (path, fresh = false) =>
  (await ask(`/api/v1/${path}`, { cache: fresh ? "reload" : "default" })).json();
