import { expect, test } from "bun:test";
import { DAY, HOUR, MINUTE, SECOND } from "../../base/mod.ts";
import { nextVersion } from "./records.ts";
import { afterFailure, currentAttempt } from "./schedule.ts";
import { HOST, type SimulatedNode, SimulatedWorld, STEPS } from "./testing/simulated_world.ts";
import { issue } from "./testing/test_issuer.ts";

const ZONE = "edge.example.com";
const WILDCARD = "*.example.com";
const ALIAS = "_acme-challenge.example.com";

/** ann orders, and resolvers ask bob. */
function delegated(...hosts: string[]): { world: SimulatedWorld; ann: SimulatedNode; bob: SimulatedNode } {
  const world = Object.assign(new SimulatedWorld("ann", "bob"), { zone: ZONE, aliases: [ALIAS], hosts });
  return { world, ann: world.nodes[0]!, bob: world.nodes[1]! };
}

const ordered = (world: SimulatedWorld): string[] => world.orders.map(({ host }) => host).sort();

/** The name in the order whose certificate a host is served with. */
function servedAs(world: SimulatedWorld, host: string): string | undefined {
  const { chain } = world.nodes.at(-1)!.served.certificates.find((one) => one.host === host) ?? {};
  return chain && world.orders.find((order) => order.chain === chain)?.host;
}

test("a wildcard is ordered and renewed through the other node, and its values are withdrawn", async () => {
  const { world, bob } = delegated(WILDCARD, HOST);
  await world.run(MINUTE);
  expect([ordered(world), servedAs(world, HOST), bob.served.dnsChallenges]).toEqual([[WILDCARD], WILDCARD, []]);
  await world.run(61 * DAY, DAY);
  expect([ordered(world), bob.agent!.findings()]).toEqual([[WILDCARD, WILDCARD], []]);
  expect(bob.domain(HOST)).toEqual({ ...bob.domain(WILDCARD), host: HOST });
});

test("a wildcard and its base name have their values at one name at once, and need no port 80", async () => {
  const { world } = delegated(WILDCARD, "example.com");
  world.isPort80Closed = true;
  const counts: number[] = [];
  world.onStep = (step) => step === "validate" && counts.push(world.textsOf(ALIAS).length);
  await world.run(MINUTE);
  expect(world.hosts.map((host) => servedAs(world, host))).toEqual(world.hosts);
  expect([world.orders.length, Math.max(...counts)]).toEqual([2, 2]);
});

test("a missing CNAME is named, and costs no order, not even by deploys", async () => {
  const { world, ann, bob } = delegated(WILDCARD);
  world.aliases = [];
  for (let deploy = 0; deploy < 10; deploy++) {
    await world.run(5 * SECOND);
    await bob.agent!.renew(WILDCARD, SECOND);
  }
  await world.run(DAY, HOUR);
  expect(world.orders).toEqual([]);
  expect([ann, bob].map(({ agent }) => agent!.findings())).toEqual(
    Array(2).fill([expect.objectContaining({
      code: "certificate-missing",
      text: expect.stringContaining(`"${ALIAS}. CNAME _acme-challenge.${ZONE}."`),
    })]),
  );
  world.aliases = [ALIAS];
  await world.run(7 * HOUR, HOUR);
  expect([ordered(world), bob.agent!.findings()]).toEqual([[WILDCARD], []]);
});

test("a node whose resolver sees another DNS orders when a user asks, and renews by itself", async () => {
  const { world, ann } = delegated(WILDCARD);
  world.isDnsSplit = true;
  await world.run(MINUTE);
  await ann.agent!.renew(WILDCARD);
  await world.run(62 * DAY, DAY);
  expect([ordered(world), ann.agent!.findings()]).toEqual([[WILDCARD, WILDCARD], []]);
});

test("previews and names below the zone share a wildcard that nobody publishes, and other hosts do not", async () => {
  const { world, ann } = delegated(HOST, `a.${ZONE}`, `b.${ZONE}`);
  for (const number of [1, 2, 3]) {
    world.previewHosts = [`pr-${number}.example.com`];
    await world.run(MINUTE);
    expect(servedAs(world, world.previewHosts[0]!)).toBe(WILDCARD);
  }
  expect([ordered(world), servedAs(world, HOST)]).toEqual([[`*.${ZONE}`, WILDCARD, HOST], HOST]);
  expect(ann.served.certificates.map(({ host }) => host)).toEqual([`a.${ZONE}`, `b.${ZONE}`, "pr-3.example.com", HOST]);
});

test("a preview whose wildcard cannot be proved orders its own certificate, and nothing is reported", async () => {
  const { world, ann } = delegated();
  world.previewHosts = ["pr-1.preview.example.com"];
  await world.run(5 * SECOND);
  expect([ordered(world), ann.domain(world.previewHosts[0]).certificate]).toEqual([world.previewHosts, "acme"]);
  expect(ann.agent!.findings()).toEqual([]);
});

test("when the CNAME is lost, one validation fails, and a host gets its own certificate in time", async () => {
  const { world, ann } = delegated(WILDCARD, HOST);
  await world.run(MINUTE);
  world.aliases = [];
  await world.run(70 * DAY, DAY);
  expect([ordered(world), servedAs(world, HOST)]).toEqual([[WILDCARD, WILDCARD, HOST], HOST]);
  expect(ann.agent!.findings()).toMatchObject([{ code: "certificate-not-renewed", subject: WILDCARD }]);
  expect(ann.log.filter((line) => line.startsWith("warn:"))).toEqual([expect.stringContaining(`${ALIAS}. CNAME`)]);
});

test("a host keeps the wildcard that is no longer published until it has its own certificate", async () => {
  const { world } = delegated(WILDCARD, HOST);
  await world.run(MINUTE);
  world.hosts = [HOST];
  expect(servedAs(world, HOST)).toBe(WILDCARD);
  await world.run(MINUTE);
  expect(servedAs(world, HOST)).toBe(HOST);
});

test("the user's own certificate wins over an ordered wildcard, and ends its orders", async () => {
  const { world, ann, bob } = delegated(WILDCARD, HOST);
  world.previewHosts = ["pr-1.example.com"];
  await world.run(MINUTE);
  const own = await issue(WILDCARD, { fromMs: world.nowMs, lifeMs: 365 * DAY });
  await ann.agent!.setOwn(WILDCARD, own);
  await world.run(100 * DAY, DAY);
  expect([ordered(world), bob.served.certificates.map(({ chain }) => chain)])
    .toEqual([[WILDCARD], Array(3).fill(own.chain)]);
});

test.each([...STEPS])("the other node gets the wildcard if the orderer dies after the step %p", async (fatal) => {
  const { world, ann } = delegated(WILDCARD);
  world.onStep = (step, node) => step === fatal && node === ann && ann.crash();
  await world.run(MINUTE);
  expect(servedAs(world, WILDCARD)).toBe(WILDCARD);
});

test("a node that starts during an order has no answer until it has the other's value", async () => {
  const { world, ann, bob } = delegated(WILDCARD);
  bob.crash();
  world.onStep = (step) => {
    if (step !== "validate") return;
    bob.boot();
    throw new Error("the connection is lost");
  };
  await ann.tick();
  expect(bob.served.dnsChallenges).toBeUndefined();
  await bob.tick();
  expect(bob.served.dnsChallenges).toEqual([ann.served.dnsChallenges![0]!]);
});

test("the backoff of a node without the DNS challenge does not delay a wildcard", async () => {
  const { world, ann } = delegated(WILDCARD);
  const failed = afterFailure(currentAttempt(undefined, undefined), undefined, "no HTTP-01 challenge", world.nowMs);
  await ann.agent!.exchange.answer([{
    key: `attempt ${WILDCARD} ${ann.gateway.acmeUrl}`,
    version: nextVersion(undefined, world.nowMs),
    json: JSON.stringify(failed),
  }], []);
  await world.run(5 * SECOND);
  expect(servedAs(world, WILDCARD)).toBe(WILDCARD);
});
