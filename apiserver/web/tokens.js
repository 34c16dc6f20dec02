// The page of the user's own tokens.
import { get } from "./api.js";
import { make } from "./dom.js";
import { dateTime, showIn, table } from "./parts.js";
import { propose } from "./proposal.js";
import { mayChange, ownToken } from "./rights.js";

/** @param {import("./parts.js").Resource} token */
function row({ id, name, role, issued_time, expires_time, revoked_time }) {
  const own = id === ownToken(),
    effect = `${own ? "This page" : "Whatever uses it"} loses access. This cannot be undone.`,
    request = { name: id, path: `tokens/${id}`, method: "DELETE" },
    onclick = () => propose(`Revoke token ${name || id}?`, effect, "Revoke", [request]);
  return [
    own ? `${id} (this page)` : id,
    name,
    role,
    dateTime(issued_time),
    dateTime(expires_time),
    revoked_time
      ? "revoked"
      : (own || mayChange()) &&
        make("button", { type: "button", class: "danger", onclick }, "Revoke"),
  ];
}

export async function refreshTokens() {
  const { tokens } = await get("tokens");
  if (new URLSearchParams(location.search).get("view") !== "tokens") return;
  document.title = "Tokens – XCE";
  const columns = ["ID", "Name", "Role", "Issued", "Expires", "Status"];
  showIn(
    "job",
    make("h2", {}, "Tokens"),
    table("Your tokens", columns, tokens.map(row), "No tokens are listed."),
  );
}
