import { expect, test } from "bun:test";
import { join } from "node:path";
import { CellError, MalformedError, SECOND, tolerating } from "../../base/mod.ts";
import type { Random } from "../../base/sim/mod.ts";
import {
  eachInFolder,
  forEachFixedSeed,
  mutateBytes,
  mutateValue,
  SOAK_LIMIT_MS,
  soakSize,
} from "../../base/testing/mod.ts";
import { CoordinateManager } from "../coordinates/coordinate_manager.ts";
import { encodeSample, signStatement } from "../coordinates/signed_coordinate.ts";
import { catalogInstance } from "../service_discovery/instance_from_catalog.ts";
import { memberSummary } from "../service_discovery/member_summary.ts";
import * as payloads from "./broadcast_payload.ts";
import { makeRecord } from "./catalog/signed_record.ts";
import { converse, GossipStateHarness, meet } from "./testing/gossip_state_harness.ts";
import { HELLO_ENTRY } from "./testing/sample_catalog_entry.ts";
import { TestCluster } from "./testing/test_cluster.ts";

const cluster = await TestCluster.create();
const ada = await cluster.identity("ada");
const bob = await cluster.identity("bob");
const sign = (bytes: Uint8Array): Uint8Array => ada.sign(bytes);
const KEY = { id: 1, createdAtMs: Date.now(), secret: new Uint8Array(32) };
const SAMPLE = { version: 1, coordinate: { vector: Array(8).fill(1), heightMs: 1, adjustmentMs: 0, error: 0.5 } };

/**
 * An odd broadcast of each kind, which ada has signed. A new kind does not compile until it is listed here. The fleet's
 * records have a test of their own.
 */
const BROADCASTS: Record<Exclude<payloads.BroadcastPayload["kind"], "record">, (random: Random) => Uint8Array> = {
  catalog: (random) => {
    const entry = mutateValue({ ...HELLO_ENTRY, service: "odd", instance: "odd@1", version: Date.now() }, random);
    const record = tolerating(MalformedError, () => makeRecord(ada.nodeId, entry.version, entry, entry, sign));
    return payloads.encodePayload("catalog", record?.bytes ?? new Uint8Array());
  },
  revocation: (random) => {
    const atMs = random.pick([0, Date.now(), 2 ** 48 - 1]);
    return payloads.encodePayload(
      "revocation",
      cluster.authority.revoke(mutateValue(bob.nodeId, random), ada.nodeId, atMs),
    );
  },
  key: (random) => payloads.keyPayload(mutateValue(KEY, random)),
  sample: (random) => payloads.encodePayload("sample", encodeSample(mutateValue(SAMPLE, random))),
  coordinate: (random) =>
    payloads.encodePayload("coordinate", signStatement(ada.nodeId, mutateValue(SAMPLE, random), sign)),
};

let folder: string;
eachInFolder((made) => folder = made);

function coordinatesOf({ state }: GossipStateHarness): CoordinateManager {
  const ignore = (): void => {};
  return new CoordinateManager({
    gossip: {
      ...{ id: state.self, live: 2, ping: ignore, answerPingsWith: ignore, tellCoordinate: ignore },
      member: (id) => state.member(id),
      members: () => state.members(),
      isSignedBy: (...signed) => state.isSignedBy(...signed),
    },
    path: join(folder, "coordinate.json"),
    sign: (bytes) => bob.sign(bytes),
    fetch: () => Promise.resolve([]),
    onEstimate: ignore,
    log: expect.unreachable,
  });
}

test("a node finds the instances of a member that describes itself oddly and sends odd broadcasts", async () => {
  await forEachFixedSeed(soakSize(3, 1000), (random) => {
    const log: string[] = [];
    const sender = new GossipStateHarness(ada, cluster.authority.key.publicKey, 7001);
    const receiver = new GossipStateHarness(bob, cluster.authority.key.publicKey, 7002, {
      events: { log: (line) => log.push(line), onCoordinate: (bytes) => coordinates.onCoordinate(bytes) },
    });
    const coordinates = coordinatesOf(receiver);
    using _stop = { [Symbol.dispose]: () => coordinates.stop() };
    const { facts } = sender.state.description;
    meet(sender, receiver);
    for (let round = 1; round <= 5; round++) {
      // The writer and the reader of a node's record make the same checks.
      tolerating(CellError, () => sender.state.describe(mutateValue(facts, random)));
      for (const [kind, payloadOf] of Object.entries(BROADCASTS)) {
        const payload = random.withProbability(0.2) ? mutateBytes(payloadOf(random), random) : payloadOf(random);
        sender.state.membership.broadcast(kind, payload, sender.nowMs);
        if (kind === "sample") coordinates.onRoundTrip(ada.nodeId, 30, payload.subarray(1));
      }
      sender.state.publish({ ...HELLO_ENTRY, instance: `hello@${round}` });
      converse(sender, receiver, 2 * SECOND);
      meet(sender, receiver);
      const member = receiver.state.member(ada.nodeId)!;
      const instances = receiver.state.catalog.all().map((entry) => catalogInstance(entry, member, []));
      const found = coordinates.withEstimates(instances, "").filter(({ service }) => service === "hello");
      expect(found.filter(({ rttMs = 0 }) => Number.isFinite(rttMs))).toHaveLength(round);
      expect(memberSummary(member, round).state).toBe("alive");
    }
    expect(log.length).toBeLessThan(5);
  });
}, SOAK_LIMIT_MS);
