import { expect, test } from "bun:test";
import { seedCount, SOAK_LIMIT_MS } from "../../../base/testing/mod.ts";
import { forEachSeed, Random } from "../../../base/sim/mod.ts";
import { encodeMessage, PACKET_VERSION } from "./packet.ts";
import { encodeState, type StateEntry } from "./push_pull_state.ts";
import { fakeRecord, idOf, readFakeRecord } from "./testing/fake_record.ts";
import { addressOf, SingleNodeHarness } from "./testing/single_node_harness.ts";
import type { Message } from "./message.ts";

const SEEDS = seedCount(8, 40, 2_000);
const INPUTS = 200;
const MEMBERS_MAX = 20;
/** What one input of a hostile peer may make a node send, in packets: an answer or a relay for each of its messages. */
const PACKETS_PER_INPUT_MAX = 64;

/** A message with anything in it that has a meaning, or none. */
function anyMessage(chance: Random): Message {
  const id = () => idOf(chance.integer(0, 40));
  const sequence = chance.integer(0, 2 ** 32 - 1);
  const incarnation = chance.pick([0, 1, 2, chance.integer(0, 2_000), 2 ** 32, Number.MAX_SAFE_INTEGER]);
  const kind = chance.pick(
    ["ping", "ack", "nack", "probe_request", "alive", "suspect", "failed", "left", "broadcast"] as const,
  );
  switch (kind) {
    case "ping":
      return { kind, sequence, target: id() };
    case "ack":
    case "nack":
      return { kind, sequence };
    case "probe_request":
      return { kind, sequence, target: id(), wantsNack: chance.withProbability(0.5) };
    case "alive": {
      const number = chance.integer(0, 40);
      const record = fakeRecord(
        idOf(number),
        chance.withProbability(0.8) ? incarnation : 7,
        addressOf(chance.integer(1, 50)),
      );
      return { kind, id: idOf(number), incarnation, record };
    }
    case "suspect":
      return { kind, id: id(), incarnation, from: id() };
    case "failed":
    case "left":
      return { kind, id: id(), incarnation };
    case "broadcast":
      return { kind, payload: new Uint8Array(chance.integer(0, 900)) };
  }
}

function anyState(chance: Random): Uint8Array {
  return encodeState(Array.from({ length: chance.integer(0, 30) }, (): StateEntry => {
    const number = chance.integer(0, 40);
    const incarnation = chance.integer(0, 5);
    const record = fakeRecord(idOf(number), incarnation, addressOf(number));
    return { id: idOf(number), incarnation, state: chance.pick(["alive", "suspect", "failed", "left"]), record };
  }));
}

/** Changes some bytes, cuts or adds. */
function mutate(bytes: Uint8Array, chance: Random): Uint8Array {
  const cut = chance.withProbability(0.3) ? bytes.slice(0, chance.integer(0, bytes.length)) : bytes.slice();
  for (let changes = chance.integer(0, 4); changes > 0 && cut.length > 0; changes--) {
    cut[chance.integer(0, cut.length - 1)] = chance.integer(0, 255);
  }
  return chance.withProbability(0.1) ? new Uint8Array([...cut, ...cut]) : cut;
}

function bombard(seed: number): SingleNodeHarness {
  const chance = new Random(seed);
  const harness = new SingleNodeHarness({ membersMax: MEMBERS_MAX }).know(chance.integer(0, 15));
  for (let input = 0; input < INPUTS; input++) {
    const messages = Array.from({ length: chance.integer(0, 6) }, () => encodeMessage(anyMessage(chance)));
    const packet = Uint8Array.from([PACKET_VERSION, ...messages.flatMap((bytes) => [...bytes])]);
    const isState = chance.withProbability(0.2);
    const clean = isState ? anyState(chance) : packet;
    const bytes = chance.withProbability(0.5)
      ? clean
      : chance.withProbability(0.9)
      ? mutate(clean, chance)
      : randomBytes(chance);
    const effects = isState
      ? harness.core.merge(bytes, harness.nowMs)
      : harness.core.receive(addressOf(chance.integer(1, 50)), bytes, harness.nowMs);
    if (effects.filter(({ kind }) => kind === "send").length > PACKETS_PER_INPUT_MAX) {
      throw new Error("it answers too much");
    }
    harness.pass(chance.pick([0, 0, 50, 1_000]));
    check(harness);
  }
  return harness;
}

function randomBytes(chance: Random): Uint8Array {
  return Uint8Array.from({ length: chance.integer(0, 1_500) }, () => chance.integer(0, 255));
}

function check({ core, nowMs }: SingleNodeHarness): void {
  const members = core.members();
  if (members.length > MEMBERS_MAX + 1) throw new Error(`${members.length} members are known`);
  if (core.nextAtMs <= nowMs - 1) throw new Error("a tick was left over");
  for (const { id, incarnation, record } of members) {
    if (readFakeRecord(id, incarnation, record) === undefined) {
      throw new Error(`${id} has a record that it did not sign`);
    }
  }
}

test("whatever bytes come, nothing is thrown, tables stay bounded, and only signed records are kept", () => {
  let refused = 0;
  let joined = 0;
  forEachSeed({ file: import.meta.path, test: "whatever bytes come", count: SEEDS }, (seed) => {
    const { core } = bombard(seed);
    refused += core.stats.refused.malformed + core.stats.refused.record;
    joined += core.members().length;
  });
  expect(refused).toBeGreaterThan(INPUTS / 10);
  expect(joined).toBeGreaterThan(MEMBERS_MAX / 2);
}, SOAK_LIMIT_MS);
