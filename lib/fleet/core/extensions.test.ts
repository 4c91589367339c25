import { expect, test } from "bun:test";
import { DAY, MINUTE, SECOND } from "../../base/mod.ts";
import { forEachFixedSeed, inLongRun, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { sha256OfText } from "../sha256_of_text.ts";
import { EXTENSION_PAYLOAD_BYTES_MAX } from "./extension_bounds.ts";
import { Extensions, type ExtensionType } from "./extensions.ts";
import { RecordStore, REFRESH_MS, type StoredEntry } from "./record_store.ts";
import type { RecordBody } from "./record_types.ts";
import { EXTENSION_SLOTS, hasAuthor, signRecord, slotSubject } from "./signed_record.ts";
import { FakeAuthority, fakeSignature } from "./testing/fake_keys.ts";
import { SAMPLE_CONFLICT, SAMPLE_EXTENSION, SAMPLE_SIZE, SAMPLE_TIME_MS } from "./testing/sample_records.ts";
import { SimulatedFleet } from "./testing/simulated_fleet.ts";

const REPORT: ExtensionType = { name: "example", version: 1, signers: "members" };
const ANN = "aa".repeat(16);
const BOB = "bb".repeat(16);
const STRANGER = "cc".repeat(16);
const ONE = Uint8Array.of(1);
const TWO = Uint8Array.of(2);
const NOTHING = new Uint8Array();

/** The node ann, which knows bob. */
function ann(stored: StoredEntry[] = []): { records: RecordStore; extensions: Extensions; clock: { nowMs: number } } {
  const authority = new FakeAuthority();
  const clock = { nowMs: SAMPLE_TIME_MS };
  authority.keysOf(BOB, "bob");
  const options = { keys: authority.keysOf(ANN, "ann"), sha256: sha256OfText, wallMs: () => clock.nowMs };
  const records = new RecordStore({ ...options, store() {}, onChange() {}, onWritten() {} }, stored);
  return { records, clock, extensions: new Extensions(records, { ...options, self: ANN, isManager: () => true }) };
}

function signed(subject: string, body: RecordBody, writer = BOB, signer = writer, clock = SAMPLE_TIME_MS): Uint8Array {
  const author = hasAuthor(body.kind) ? { id: writer, name: "bob" } : undefined;
  const draft = { subject, clock, author, body, endorsements: 0, writer };
  return signRecord(draft, (bytes) => fakeSignature(signer, bytes));
}

function statements(extensions: Extensions, type = REPORT): string[] {
  return extensions.read(type).map(({ body }) => `${body.key}=${body.payload}`);
}

test("the longest extension of an unknown type and version is stored as it came", () => {
  const payload = new Uint8Array(EXTENSION_PAYLOAD_BYTES_MAX).fill(0xff);
  const body = { ...SAMPLE_EXTENSION, type: "t".repeat(32), version: 255, key: "k".repeat(128), payload };
  const { records } = ann();
  const bytes = signed(slotSubject(BOB, EXTENSION_SLOTS - 1), body);
  expect(records.take(bytes)).toMatchObject({ body });
  expect([...records.entries()]).toContainEqual({ kind: "record", bytes });
});

test.each(
  [
    ["an extension in another node's slot", "forged", signed(slotSubject(ANN, 0), SAMPLE_EXTENSION)],
    ["an extension beyond the slots", "forged", signed(slotSubject(BOB, EXTENSION_SLOTS), SAMPLE_EXTENSION)],
    ["a second spelling of a slot", "forged", signed(`slot-${BOB}-01`, SAMPLE_EXTENSION)],
    ["an extension under a service's name", "forged", signed("hello", SAMPLE_EXTENSION)],
    ["a conflict in a slot", "forged", signed(slotSubject(ANN, 0), { ...SAMPLE_CONFLICT, kind: "size-conflict" })],
    ["another node's signature", "forged", signed(slotSubject(BOB, 0), SAMPLE_EXTENSION, BOB, STRANGER)],
    ["a writer that is no member", "stranger", signed(slotSubject(STRANGER, 0), SAMPLE_EXTENSION, STRANGER)],
  ] as const,
)("%s is refused as %s", (_, refusal, bytes) => {
  expect(ann().records.take(bytes)).toBe(refusal);
});

test("conflicting sizes with a slot's subject do not make a node overwrite its statement", () => {
  const { records, extensions } = ann();
  extensions.write(REPORT, "hello", ONE);
  const { subject } = extensions.read(REPORT)[0]!;
  for (const id of ["d1", "d2"]) records.take(signed(subject, { ...SAMPLE_SIZE, id: id.repeat(8) }));
  expect(statements(extensions)).toEqual(["hello=1"]);
});

test("a record in a foreign slot, which a released version has stored, is dropped by the upgrade", () => {
  const own = signed(slotSubject(ANN, 0), SAMPLE_EXTENSION, ANN);
  const foreign = signed(slotSubject(ANN, 0), SAMPLE_EXTENSION, BOB, BOB, SAMPLE_TIME_MS + 1);
  const { records } = ann([own, foreign].map((bytes) => ({ kind: "record", bytes })));
  expect([...records.table.all()].map(({ writer }) => writer)).toEqual([ANN]);
});

test("a field beyond its bound is neither taken nor written", () => {
  const { records, extensions } = ann();
  const payload = new Uint8Array(EXTENSION_PAYLOAD_BYTES_MAX + 1);
  for (const odd of [{ type: "" }, { type: "a b" }, { type: "t".repeat(33) }, { key: "k".repeat(129) }, { payload }]) {
    const body = { ...SAMPLE_EXTENSION, ...odd };
    expect(records.take(signed(slotSubject(BOB, 0), body))).toBe("malformed");
    expect(() => extensions.write({ ...REPORT, name: body.type }, body.key, body.payload)).toThrow("bounds");
  }
});

test("a reader passes over other types and later versions", () => {
  const { extensions } = ann();
  for (const version of [0, 1, 2]) extensions.write({ ...REPORT, version }, `v${version}`, ONE);
  extensions.write({ ...REPORT, name: "other" }, "v1", TWO);
  expect(statements(extensions).sort()).toEqual(["v0=1", "v1=1"]);
});

test("a statement lasts while its writer refreshes it; a withdrawal and that of an absent node expire", () => {
  const { records, extensions, clock } = ann();
  records.take(signed(slotSubject(BOB, 0), SAMPLE_EXTENSION));
  for (const key of ["kept", "withdrawn"]) extensions.write(REPORT, key, ONE);
  extensions.write(REPORT, "withdrawn", NOTHING);
  for (let day = 0; day < 100; day++, clock.nowMs += DAY) {
    records.sweep();
    extensions.refresh();
  }
  extensions.write(REPORT, "kept", ONE);
  expect([...records.table.all()]).toMatchObject([{ body: { key: "kept", atMs: SAMPLE_TIME_MS } }]);
});

test("a statement that a wrong clock has dated is written again", () => {
  const { extensions, clock } = ann();
  extensions.write(REPORT, "hello", ONE);
  clock.nowMs -= DAY;
  extensions.refresh();
  expect(extensions.read(REPORT)).toMatchObject([{ clock: clock.nowMs, body: { atMs: clock.nowMs } }]);
});

test("an older statement that returns in another slot does not count, and its slot is freed", () => {
  const { records, extensions } = ann();
  extensions.write(REPORT, "hello", TWO);
  records.take(signed(slotSubject(ANN, 0), SAMPLE_EXTENSION, ANN));
  expect(statements(extensions)).toEqual(["hello=2"]);
  extensions.refresh();
  expect(statements(extensions)).toEqual(["hello=2"]);
  expect(records.table.get("extension", slotSubject(ANN, 0))!.body.payload).toEqual(NOTHING);
});

test("an instruction counts only from a manager, and nothing counts from a removed node", () => {
  const world = new SimulatedFleet({ nodes: [{ managers: ["bob"] }, {}, {}] });
  for (const { core, name } of world.nodes) core.extensions.write(REPORT, name, ONE);
  world.settle();
  const { extensions } = world.nodes[0]!.core;
  expect(statements(extensions, { ...REPORT, signers: "managers" }).sort()).toEqual(["ann=1", "bob=1"]);
  world.expel(world.nodes[1]!);
  expect(statements(extensions).sort()).toEqual(["ann=1", "cid=1"]);
});

test("a running node refreshes its old statement of a type that it does not know", () => {
  const world = new SimulatedFleet({ nodes: 1 });
  const { id, core } = world.nodes[0]!;
  core.records.take(signed(slotSubject(id, 0), SAMPLE_EXTENSION, id, id, SAMPLE_TIME_MS - REFRESH_MS));
  world.run(11 * MINUTE);
  expect(core.extensions.read(REPORT)[0]!.clock).toBeGreaterThan(SAMPLE_TIME_MS);
});

inLongRun("nodes converge on a writer's full slots through crashes, and pass them on without the writer", async () => {
  await forEachFixedSeed(seedCount(1, 5, 100), (random) => {
    const world = new SimulatedFleet({ nodes: 4, later: 1, seed: random.integer(1, 1_000_000) });
    const writer = world.nodes[0]!;
    const readers = world.nodes.slice(1);
    const { extensions } = writer.core;
    const keys = Array.from({ length: EXTENSION_SLOTS }, (_, index) => `key-${index}`);
    for (const key of keys) extensions.write(REPORT, key, ONE);
    for (let round = 0; round < 4; round++) {
      const reader = random.pick(readers.slice(0, 2));
      const index = random.integer(0, keys.length - 1);
      reader.crash();
      expect(() => extensions.write(REPORT, `new-${round}`, ONE)).toThrow("the limit");
      extensions.write(REPORT, keys[index]!, NOTHING);
      keys[index] = `new-${round}`;
      for (const payload of [TWO, ONE]) extensions.write(REPORT, keys[index], payload);
      reader.start();
      world.run(random.integer(0, 2 * SECOND));
    }
    world.settle();
    writer.crash();
    readers[2]!.start();
    world.until(() => world.agrees(), "the new node has all records");
    for (const { core } of readers) {
      expect(statements(core.extensions).sort()).toEqual(keys.map((key) => `${key}=1`).sort());
    }
  });
}, SOAK_LIMIT_MS);
