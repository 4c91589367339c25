/** Answers that pebble never gives. `test/https` has the orders that succeed. */
import { afterAll, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DAY, HOUR, MIB } from "../../base/mod.ts";
import { failureText } from "../certificates/failure_text.ts";
import { issue } from "../certificates/testing/test_issuer.ts";
import { AcmeClient, type Orders } from "./acme_client.ts";
import { AcmeError } from "./acme_error.ts";
import { renewalId } from "./keys.ts";

const { chain, key } = await issue("localhost", { serial: "0087654321" });
const folder = mkdtempSync(join(tmpdir(), "cell-test-"));
const rootFile = join(folder, "root.pem");
writeFileSync(rootFile, `\ufeff${chain.replaceAll("\n", "\r\n")}`);
/** The next answers by path. The last one repeats. */
let answers: Record<string, Response[]>;
let posts: { path: string; nonce: string; payload: Record<string, unknown> }[];

const server = Bun.serve({
  hostname: "localhost",
  port: 0,
  tls: { cert: chain, key },
  async fetch(request) {
    const path = new URL(request.url).pathname.split("/")[1]!;
    if (request.method === "POST") {
      const signed = await request.json() as Record<string, string>;
      const [header, payload] = ["protected", "payload"].map((part) =>
        JSON.parse(Buffer.from(signed[part]!, "base64url").toString() || "{}")
      );
      posts.push({ path, nonce: header.nonce, payload });
    }
    const response = answers[path]!.length > 1 ? answers[path]!.shift()! : answers[path]![0]!.clone();
    response.headers.set("replay-nonce", crypto.randomUUID());
    return response as Response;
  },
});
const at = (path: string): string => `https://localhost:${server.port}/${path}`;
const created = (path: string): Response => Response.json({}, { status: 201, headers: { location: `/${path}` } });
const problem = (type: string, status = 400, headers = {}): Response =>
  Response.json({ type: `urn:ietf:params:acme:error:${type}`, detail: "no\n\u001b[2Jway" }, { status, headers });
const clientWith = (acmeCa: string | null = rootFile): AcmeClient =>
  new AcmeClient({ acmeUrl: at("dir"), acmeEmail: null, acmeCa }, new AbortController().signal);
const signIn = (): Promise<Orders> => clientWith().signIn(key);

beforeEach(() => {
  const directory = { newNonce: at("nonce"), newAccount: at("account"), newOrder: at("new"), renewalInfo: at("info") };
  answers = {
    dir: [Response.json(directory)],
    nonce: [new Response()],
    account: [created("me")],
    new: [created("order")],
  };
  posts = [];
});
afterAll(async () => {
  await server.stop(true);
  rmSync(folder, { recursive: true });
});

test("the ARI id is that of the example in RFC 9773", async () => {
  expect(await renewalId(chain)).toBe("aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE");
});

test("a refused nonce is replaced, but not for ever", async () => {
  answers["account"] = [problem("badNonce"), problem("badNonce"), created("me"), problem("badNonce")];
  await signIn();
  await expect(signIn()).rejects.toMatchObject({ type: "badNonce", isTemporary: true });
  expect(new Set(posts.map(({ nonce }) => nonce)).size).toBe(23);
});

test("an order that may not replace the old certificate is made without it", async () => {
  answers["new"] = [problem("alreadyReplaced", 409), created("order")];
  expect(await (await signIn()).create("a.example.com", chain)).toBe(at("order"));
  expect(posts.slice(1).map(({ payload }) => "replaces" in payload)).toEqual([true, false]);
});

test.each([["3600", HOUR], ["Fri, 01 Jan 2100 02:00:00 GMT", 2 * HOUR], ["9".repeat(400), 7 * DAY]])(
  "Retry-After is read by the authority's clock, and is bounded (%#)",
  async (header, waitMs) => {
    answers["new"] = [problem("rateLimited", 429, { "retry-after": header, date: "Fri, 01 Jan 2100 00:00:00 GMT" })];
    await expect((await signIn()).create("a.example.com", chain)).rejects.toMatchObject({
      retryAfterMs: expect.closeTo(waitMs, -4),
      message: "no [2Jway",
    });
  },
);

test.each([
  ["a web page", new Response("<html>"), "no ACME directory"],
  ["an endless answer", new Response("x".repeat(MIB)), "more than 65536 bytes"],
  ["a URL without TLS", Response.json({ newOrder: "x", newAccount: "file:///x" }), "lacks an https URL"],
])("%s is refused", async (_, answer, message) => {
  answers["dir"] = [answer];
  await expect(signIn()).rejects.toThrow(message);
});

test.each([[null], [[{ type: "dns-01", token: "t" }]], [[{ type: "http-01", token: "<b>" }]]])(
  "the challenges %j fail the order",
  async (challenges) => {
    answers["order"] = [Response.json({ status: "pending", authorizations: [at("authorization")] })];
    answers["authorization"] = [Response.json({ status: "pending", challenges })];
    const completed = (await signIn()).complete("a.example.com", { url: at("order"), key }, () => Promise.resolve());
    await expect(completed).rejects.toMatchObject({ message: "it offers no HTTP-01 challenge", isTemporary: false });
  },
);

test("a renewal window that ends before it begins is ignored", async () => {
  const infoFrom = (start: string): Response =>
    Response.json({ suggestedWindow: { start, end: "2030-01-02T00:00:00Z" } });
  answers["info"] = [infoFrom("2030-01-01T00:00:00Z"), infoFrom("2031-01-01T00:00:00Z")];
  expect(await clientWith().renewalInfo(chain)).toMatchObject({ startMs: Date.UTC(2030, 0, 1) });
  expect(await clientWith().renewalInfo(chain)).toBeUndefined();
});

test.each([[null, "name its root in acme_ca"], [join(folder, "none"), "acme_ca cannot be read"], [
  import.meta.dir + "/mod.ts",
  "acme_ca has no certificate",
]])(
  "an authority is not trusted without its root (%#)",
  async (acmeCa, advice) => {
    expect(await clientWith(acmeCa).signIn(key).catch((error: unknown) => failureText(error, "a", at("dir"))))
      .toContain(advice);
  },
);

test.each([
  problem("malformed", 404),
  problem("accountDoesNotExist"),
  problem("rateLimited", 429, { "retry-after": "0" }),
])(
  "an issued certificate is not lost to one refusal of a lagging or busy authority (%#)",
  async (refusal) => {
    answers["order"] = [Response.json({ status: "valid", certificate: at("chain") })];
    answers["chain"] = [refusal, new Response(chain)];
    expect(await (await signIn()).complete("a.example.com", { url: at("order"), key }, () => Promise.resolve())).toBe(
      chain,
    );
  },
);

test("a failed update of the contact fails no order", async () => {
  answers["me"] = [problem("serverInternal", 500)];
  const client = new AcmeClient(
    { acmeUrl: at("dir"), acmeEmail: "me@example.com", acmeCa: rootFile },
    new AbortController().signal,
  );
  expect(await (await client.signIn(key)).create("a.example.com", undefined)).toBe(at("order"));
});

test.each(
  [
    ["rateLimited", 503, "Service busy; retry later.", "is unavailable"],
    ["dns", "invalid", "DNS problem: SERVFAIL looking up CAA", "the name servers of a fail"],
    ["connection", "invalid", "During secondary validation: Timeout", "all countries"],
  ] as const,
)("%s, %s: %s is explained", (type, status, detail, advice) => {
  expect(failureText(new AcmeError({ type, detail }, status), "a", at("dir"))).toContain(advice);
});
