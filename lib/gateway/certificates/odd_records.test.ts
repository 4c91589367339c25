import { expect, test } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
import { DAY, MINUTE } from "../../base/mod.ts";
import { forEachFixedSeed, mutateJson, mutateText, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { readCertificate } from "./certificate.ts";
import { checkRecord, nextVersion, type RecordKind, type RecordText, type RecordValues } from "./records.ts";
import { HOST, SimulatedWorld } from "./testing/simulated_world.ts";
import { issue } from "./testing/test_issuer.ts";

const AUTHORITY = "https://ca.test/";
const NOW_MS = new SimulatedWorld().nowMs;
const VERSION = nextVersion(undefined, NOW_MS);
const VERSION_MAX = `0${"9".repeat(14)}-ffffffff`;
const CERTIFICATE = readCertificate(HOST, await issue(HOST, { fromMs: NOW_MS }));
const { key } = CERTIFICATE;
const GOOD_HOST = "good.example.com";
const GOOD = {
  key: `own ${GOOD_HOST} `,
  version: VERSION,
  json: JSON.stringify(await issue(GOOD_HOST, { fromMs: NOW_MS })),
};

/** The key and a value of each kind of record. A new kind does not compile until it is listed here. */
const SAMPLES: { readonly [Kind in RecordKind]: [key: string, value: RecordValues[Kind]] } = {
  account: [`account  ${AUTHORITY}`, { key, removedNodes: ["gone"] }],
  issued: [`issued ${HOST} ${AUTHORITY}`, CERTIFICATE],
  own: [`own ${HOST} `, CERTIFICATE],
  challenge: [`challenge ${HOST} ann`, "token.thumbprint"],
  attempt: [`attempt ${HOST} ${AUTHORITY}`, {
    ...{ replaces: "", isForced: false, failures: 1, retryAtMs: NOW_MS, blockedUntilMs: NOW_MS, error: "no" },
    failedAtMs: [1, 2, 3, 4, 5],
    order: { url: "99", key, accountKey: key, node: "bob", createdAtMs: NOW_MS },
  }],
};

/** Gives a node the record beside a good one, restarts it, and expects both hosts to get certificates. */
async function expectCertificatesDespite(odd: RecordText): Promise<void> {
  const world = new SimulatedWorld("ann");
  const ann = world.nodes[0]!;
  world.hosts = [GOOD_HOST, HOST];
  // A peer offers a record again in every exchange until this node has it.
  for (let exchange = 0; exchange < 3; exchange++) await ann.agent!.exchange.answer([odd, GOOD], []);
  expect(ann.log.length).toBeLessThanOrEqual(1);
  ann.boot();
  await world.run(3 * MINUTE, MINUTE);
  for (const line of ann.agent!.findings().map(({ text }) => text)) expect(line).toContain(HOST);
  await world.run(3 * DAY, DAY);
  expect(ann.served.certificates.map(({ host }) => host)).toEqual(world.hosts);
  expect(ann.log.length).toBeLessThan(5);
}

test.each(Object.entries(SAMPLES))("an odd %s record keeps no host from its certificate", async (_, [key, value]) => {
  await forEachFixedSeed(seedCount(1, 10, 500), (random) =>
    expectCertificatesDespite({
      key: random.withProbability(0.1) ? mutateText(key, random) : key,
      version: random.withProbability(0.2) ? random.pick(["", "x", VERSION_MAX]) : VERSION,
      json: mutateJson(value, random),
    }));
}, SOAK_LIMIT_MS);

test("an attempt that forbids orders for centuries is not obeyed", async () => {
  const [key, attempt] = SAMPLES.attempt;
  const json = JSON.stringify({ ...attempt, blockedUntilMs: Date.UTC(2500, 0) });
  await expectCertificatesDespite({ key, version: VERSION, json });
});

test("an account whose key cannot sign ACME requests is refused", () => {
  const key = generateKeyPairSync("ec", { namedCurve: "P-384" }).privateKey.export({ type: "pkcs8", format: "pem" });
  const json = JSON.stringify({ key, removedNodes: [] });
  expect(() => checkRecord({ key: SAMPLES.account[0], version: VERSION, json })).toThrow("wrong type");
});

test("a record with the highest version does not keep a node from writing its own", async () => {
  const [key, challenge] = SAMPLES.challenge;
  await expectCertificatesDespite({ key, version: VERSION_MAX, json: JSON.stringify(challenge) });
});
