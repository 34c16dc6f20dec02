// Requests to the REST interface.
import { become, token } from "./identity.js";

const PATIENCE_MS = 12000;

// An answer that is no error, else throws an Error with status, code and retryable as the interface tells them.
/** @param {string} path @param {{ method?: string, body?: object, key?: string, cache?: RequestCache }} [options] */
export async function ask(path, { method = "GET", body, key, cache } = {}) {
  const headers = {};
  if (token) headers.Authorization = `Bearer ${token}`;
  if (key) headers["Idempotency-Key"] = key;
  if (body) headers["Content-Type"] = "application/json";
  const answer = await fetch(path, {
    method,
    headers,
    cache,
    body: body && JSON.stringify(body),
    signal: AbortSignal.timeout(PATIENCE_MS),
  }).catch(() => {
    throw new Error("the server is not responding");
  });
  if (answer.ok) return answer;
  const problem = await answer.json().catch(() => ({}));
  if (answer.status === 401 && token) become("", problem.detail);
  throw Object.assign(new Error(problem.detail || `${answer.status} ${answer.statusText}`), {
    status: answer.status,
    code: problem.code,
    retryable: problem.retryable,
  });
}

// `fresh` bypasses the browser's copy, whose ETag does not cover a host's load.
export const get = async (path, fresh = false) =>
  (await ask(`/api/v1/${path}`, { cache: fresh ? "reload" : "default" })).json();
