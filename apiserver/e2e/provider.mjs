// A real provider of OpenID Connect on loopback, with the login page that it has for development: any password is right.
// Arguments: a file beside node_modules, the client's redirect URI, a JSON file with the claims of each login, and
// whether the ID token has them ("token") or only the user info. Prints its own URL.
import { readFileSync, realpathSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";

const [beside, redirect, file, where] = process.argv.slice(2);
const accounts = JSON.parse(readFileSync(file));
const { default: Provider } = await import(
  createRequire(realpathSync(beside)).resolve("oidc-provider")
);
const server = createServer().listen(0, "127.0.0.2", () => {
  const issuer = `http://127.0.0.2:${server.address().port}`; // another site than the apiserver
  console.log(issuer);
  const provider = new Provider(issuer, {
    clients: [
      { client_id: "xce", client_secret: "the client's secret", redirect_uris: [redirect] },
    ],
    claims: {
      profile: ["preferred_username"],
      email: ["email", "email_verified"],
      groups: ["groups"],
    },
    conformIdTokenClaims: where !== "token",
    findAccount: (_, id) => ({
      accountId: id,
      claims: () => ({ sub: id, preferred_username: id, ...accounts?.[id] }),
    }),
  });
  server.on("request", provider.callback());
});
