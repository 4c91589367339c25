/** A server of tokens for Debian's docker-registry: `bun token_server.ts LOGIN`, beside key.pem and cert.pem. It prints its URL. */
import { sign, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";

const LIFETIME_SECONDS = 600;
const key = readFileSync("key.pem");
const header = { typ: "JWT", alg: "ES256", x5c: [new X509Certificate(readFileSync("cert.pem")).raw.toBase64()] };

function answer({ headers, url }: Request): Response {
  const isLoggedIn = headers.get("authorization") === `Basic ${btoa(process.argv[2]!)}`;
  if (headers.has("authorization") && !isLoggedIn) return new Response("wrong login", { status: 401 });
  const query = new URL(url).searchParams;
  // As at Docker Hub, an anonymous client gets a token too, which opens only the public repositories.
  const access = query.getAll("scope").map((scope) => scope.split(":"))
    .filter(([, name = ""]) => isLoggedIn || name.startsWith("public/"))
    .map(([type, name]) => ({ type, name, actions: isLoggedIn ? ["pull", "push"] : ["pull"] }));
  const now = Math.floor(Date.now() / 1000);
  const claims = { iss: "tests", aud: query.get("service"), nbf: now, exp: now + LIFETIME_SECONDS, access };
  const signed = [header, claims].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  const signature = sign("sha256", Buffer.from(signed), { key, dsaEncoding: "ieee-p1363" });
  return Response.json({ token: `${signed}.${signature.toString("base64url")}` });
}

console.log(Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: answer }).url.href);
