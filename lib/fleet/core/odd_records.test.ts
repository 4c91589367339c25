/** Every node obeys the fleet's records, so one record that breaks a node would break all of them. */
import { expect, test } from "bun:test";
import { CellError, SECOND, SERVICE_NAME, tolerating } from "../../base/mod.ts";
import { forEachFixedSeed, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { sha256OfText } from "../sha256_of_text.ts";
import {
  AppJournal,
  copyNodesOf,
  NO_VERSION,
  type RecordBody,
  recordedClaims,
  type Signed,
  SiteOwners,
  whereaboutsOf,
} from "./mod.ts";
import { offerOf } from "./record_exchange.ts";
import { fakeSignature } from "./testing/fake_keys.ts";
import { CURRENT, withHello } from "./testing/hello_service_fixture.ts";
import { oddRecords, type OddWriter, signedBy } from "./testing/odd_records.ts";
import { SAMPLE_CODE, SAMPLE_NODE_STATUS, SAMPLE_SECRET, SAMPLE_SIZE } from "./testing/sample_records.ts";
import type { SimulatedAgent } from "./testing/simulated_agent.ts";

const ROUNDS = 5;
const ROUND_MS = 4 * SECOND;
/** A core that asks for ticks without a pause gets 1,000 in a simulated second. */
const TICKS_PER_ROUND_MAX = 1000;

/** Three nodes. hello runs on ann or bob, and cid writes records about the service "odd". */
class Cluster {
  readonly world = withHello({ nodes: [CURRENT, CURRENT, CURRENT] }, { where: ["node!=cid"] }).world;
  readonly ann = this.world.nodes[0]!;
  readonly bob = this.world.nodes[1]!;
  readonly cid = this.world.nodes[2]!;

  get writer(): OddWriter {
    const { id, name, gossip } = this.cid;
    const nodes = this.world.nodes.map((node) => node.id);
    const clock = Math.floor(gossip.machine.clock.nowMs);
    return { id, name, nodes, clock, service: "odd", sign: (bytes) => fakeSignature(id, bytes) };
  }

  /** Sends bob the records in one batch with a good one, and expects the cluster to obey the good one. */
  feed(records: readonly Signed[]): void {
    const { world, ann, bob } = this;
    const keep = world.running("hello").length + 1;
    const [size] = ann.changes.resize("hello", ann.changes.adjusted("hello", () => ({ keep })));
    bob.core.spreader.answer(offerOf([...records, ann.core.records.draft("hello", size!)], ann.core.records));
    world.ticks = 0;
    world.run(ROUND_MS);
    expect(world.ticks).toBeLessThan(TICKS_PER_ROUND_MAX);
    world.until(() => world.running("hello").length === keep, "hello has grown", 30 * SECOND);
    for (const node of [ann, bob]) readEverything(node);
  }

  /** Expects the nodes to restart with the stored records, to deploy, and to remove the odd service. */
  expectRecovery(): void {
    const { world, ann, bob } = this;
    for (const node of [ann, bob]) node.crash();
    for (const node of [ann, bob]) node.start();
    world.follow(ann, "hello");
    world.until(() => this.#isAtRest(), "the nodes stop writing records", 30 * SECOND);
    ann.keep("hello", "v2", { keep: 2 });
    world.until(() => world.running("hello").join() === "ann v2,bob v2", "v2 runs");
    // A node's spec may exclude ann from its managers.
    world.expel(this.cid);
    if (ann.changes.current("odd") !== undefined) ann.remove("odd");
    world.until(() => [ann, bob].every(({ host }) => !host.deployed.has("odd")), "odd is removed");
  }

  #isAtRest(): boolean {
    const { sums } = this.ann.core.records.table;
    const before = sums.join();
    this.world.run(2 * SECOND);
    return sums.join() === before;
  }
}

/** Does what the other parts of the agent do with the records. */
function readEverything({ core, secrets, changes }: SimulatedAgent): void {
  for (const service of core.names()) {
    whereaboutsOf(service, core);
    secrets.latest(service);
    const plan = core.plan(service);
    if (plan === undefined) continue;
    core.report(plan);
    copyNodesOf(plan, core.self, 3, [], core.context);
  }
  tolerating(CellError, () => changes.drain.begin(() => null, false));
  new SiteOwners(recordedClaims(core.context, core.self.id)).sites();
  new AppJournal(core, sha256OfText).members();
  // The agent builds paths from the names of services.
  for (const { body } of core.records.table.all()) if ("service" in body) expect(body.service).toMatch(SERVICE_NAME);
}

test("nodes obey good records beside odd ones of every kind, also after a restart", async () => {
  await forEachFixedSeed(seedCount(1, 8, 400), (random) => {
    const cluster = new Cluster();
    // A mute node does not correct the records about itself.
    cluster.cid.isMute = random.withProbability(0.5);
    if (random.withProbability(0.5)) cluster.bob.host.write("odd");
    for (let round = 0; round < ROUNDS; round++) {
      cluster.feed(oddRecords(random, cluster.writer).filter(() => random.withProbability(0.8)));
    }
    cluster.expectRecovery();
  });
}, SOAK_LIMIT_MS);

const SIZE = { ...SAMPLE_SIZE, where: [] };

test.each<[string, RecordBody[]]>([
  ["a program whose name is no label", [SAMPLE_CODE, { ...SIZE, where: ["_lacks/a=b!=1"] }]],
  ["a removed service with releases", [{ ...SAMPLE_CODE, phase: "removed" }, SIZE]],
  ["a release without an id", [{
    ...SAMPLE_CODE,
    phase: "done",
    releases: [{ ...SAMPLE_CODE.releases[0]!, id: NO_VERSION }],
  }, SIZE]],
  ["a path as the name of a service", [{ ...SAMPLE_SECRET, service: "../x" }]],
  ["the failure of a release whose id is not that of its record", [
    { ...SAMPLE_CODE, id: SIZE.id },
    SIZE,
    { ...SAMPLE_NODE_STATUS, attempt: { release: SAMPLE_CODE.id, state: "failed", reason: "why" } },
  ]],
])("nodes go on after %s", (_, bodies) => {
  const cluster = new Cluster();
  cluster.cid.isMute = true;
  cluster.feed(bodies.map((body) => signedBy(cluster.writer, body)));
  cluster.expectRecovery();
});
