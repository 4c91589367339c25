import { expect, spyOn, test } from "bun:test";
import { DAY } from "../../base/mod.ts";
import { forEachFixedSeed, mutateJson, mutateText, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import type { Random } from "../../base/sim/mod.ts";
import { failureText } from "../certificates/failure_text.ts";
import { issue } from "../certificates/testing/test_issuer.ts";
import { AcmeClient } from "./acme_client.ts";
import { AcmeError } from "./acme_error.ts";

const HOST = "shop.example.com";
const { chain, key } = await issue(HOST);
const at = (path: string): string => `https://ca.test/${path}`;
const PROBLEM = { type: "urn:ietf:params:acme:error:malformed", detail: "no" };
const ORDER = { authorizations: [at("authorization")], finalize: at("finalize"), certificate: at("chain") };
const CHALLENGES = [{ type: "http-01", status: "pending", url: at("challenge"), token: "token", error: PROBLEM }];
const HEADERS = {
  location: at("order"),
  date: "Fri, 01 Jan 2027 00:00:00 GMT",
  "retry-after": "0",
  "replay-nonce": "n",
};
const DATES = ["0", "Fri, 01 Jan 1960 00:00:00 GMT", "Fri, 01 Jan 9999 00:00:00 GMT", "+275760-09-13T00:00:00Z"];

/** Answers like an ACME server, except on one path. */
function oddAuthority(random: Random): (url: string) => Response {
  const answers: Record<string, object[]> = {
    directory: [{ newNonce: at("nonce"), newAccount: at("account"), newOrder: at("new"), renewalInfo: at("info") }],
    info: [{ suggestedWindow: { start: "2027-03-01T00:00:00Z", end: "2027-03-02T00:00:00Z" } }],
    account: [{ contact: ["mailto:me@example.com"] }],
    new: [ORDER],
    order: [{ ...ORDER, status: "pending" }, { ...ORDER, status: "ready" }],
    authorization: [{ status: random.pick(["pending", "valid", "valid"]), challenges: CHALLENGES }],
    challenge: CHALLENGES,
    finalize: [{ ...ORDER, status: "valid", error: PROBLEM }],
    chain: [{}],
  };
  const oddPath = random.pick(Object.keys(answers));
  return (url) => {
    const [path, bodies = [PROBLEM]] = Object.entries(answers).find(([path]) => url.startsWith(at(path))) ?? [];
    const body = bodies.length > 1 ? bodies.shift() : bodies[0];
    if (path !== oddPath) return Response.json(body, { status: path ? 200 : 400, headers: HEADERS });
    const [name, value] = random.pick(Object.entries(HEADERS));
    const odd = name === "date" ? random.pick(DATES) : mutateText(value, random).replace(/[^ -~]/g, "");
    const status = random.pick([200, 200, 200, 200, 400, 429, 503]);
    const headers = { ...HEADERS, [name]: odd };
    return new Response(mutateJson(status === 200 ? body : PROBLEM, random), { status, headers });
  };
}

test("an odd answer of the authority fails an order with a readable reason, and leaves the clock usable", async () => {
  let completed = 0;
  await forEachFixedSeed(seedCount(8, 60, 3000), async (random) => {
    const answer = oddAuthority(random);
    using _fetch = spyOn(globalThis, "fetch")
      .mockImplementation(((url: string) => Promise.resolve(answer(url))) as typeof fetch);
    // The aborted signal ends the order where the client would wait.
    const client = new AcmeClient({ acmeUrl: at("directory"), acmeEmail: null, acmeCa: null }, AbortSignal.abort());
    try {
      const info = await client.renewalInfo(chain);
      expect(info?.retryAfterMs ?? 0).toBeWithin(0, 8 * DAY);
      const orders = await client.signIn(key);
      await orders.complete(HOST, { url: await orders.create(HOST, chain), key }, () => Promise.resolve());
      completed++;
    } catch (error) {
      expect(String(error)).toMatch(error instanceof AcmeError ? /^Error/ : /^AbortError|^Error: its answer /);
      expect(failureText(error, HOST, at("directory"))).toMatch(/^\P{Cc}{1,500}$/u);
    }
    // The authority's clock dates the records that all public nodes share.
    expect(client.nowMs ?? 0).toBeWithin(0, Date.UTC(3000, 0));
  });
  if (!("CELL_SEED" in process.env)) expect(completed).toBeGreaterThan(0);
}, SOAK_LIMIT_MS);
