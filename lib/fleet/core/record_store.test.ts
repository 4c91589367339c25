import { expect, test } from "bun:test";
import { MalformedError, MINUTE } from "../../base/mod.ts";
import { Random } from "../../base/sim/mod.ts";
import { sha256OfText } from "../sha256_of_text.ts";
import type { CodeRecord, RecordBody, Signed } from "./record_types.ts";
import { MANAGERS_BYTES_MAX } from "./record_body_codec.ts";
import { MOVES_MAX, POLICY_BYTES_MAX } from "./size_codec.ts";
import { type Answerer, answerExchange, BATCH_RECORDS_MAX, RecordExchange } from "./record_exchange.ts";
import { DELETION_KEPT_MS, FUTURE_MS_MAX, RecordStore, type StoredEntry, WRITER_RECORDS_MAX } from "./record_store.ts";
import { RecordSpreader } from "./record_spreader.ts";
import { RECORD_BYTES_MAX } from "./signed_record.ts";
import { FakeAuthority } from "./testing/fake_keys.ts";
import {
  SAMPLE_CODE,
  SAMPLE_NODE_SPEC,
  SAMPLE_NODE_STATUS,
  SAMPLE_SIZE,
  SAMPLE_TIME_MS,
} from "./testing/sample_records.ts";

const REMOVED: CodeRecord = { ...SAMPLE_CODE, phase: "removed", releases: [] };

/** Record stores under one authority and one clock. */
class Bench {
  readonly authority = new FakeAuthority();
  nowMs = SAMPLE_TIME_MS;

  recordStore(
    name: string,
    { stored = [] as StoredEntry[], aheadMs = 0, isKnown = (_: string): boolean => true } = {},
  ): RecordStore {
    const keys = this.authority.keysOf(Buffer.from(name.padEnd(16).slice(0, 16)).toString("hex"), name, isKnown);
    const callbacks = { store: (entry: StoredEntry) => stored.push(entry), onChange() {}, onWritten() {} };
    return new RecordStore({ keys, sha256: sha256OfText, wallMs: () => this.nowMs + aheadMs, ...callbacks }, [
      ...stored,
    ]);
  }
}

function written(recordStore: RecordStore, body: RecordBody, subject = "hello"): Signed {
  const record = recordStore.draft(subject, body);
  recordStore.publish(record);
  return record;
}

function answerer(records: RecordStore): Answerer {
  return { records, take() {}, isListening: false, refreshStatus() {} };
}

/** Returns the number of requests. */
function exchange(caller: RecordStore, other: RecordStore): number {
  const into = (recordStore: RecordStore) => (batch: readonly Uint8Array[]) =>
    batch.forEach((bytes) => recordStore.take(bytes));
  const talk = new RecordExchange(caller, into(caller));
  let requests = 0;
  for (let request: Uint8Array | undefined = talk.begin(); request !== undefined; requests++) {
    request = talk.next(answerExchange(request, { ...answerer(other), take: into(other) }));
  }
  return requests;
}

test("the longest record of each kind fits into a broadcast", () => {
  const name = "n".repeat(63);
  const release = SAMPLE_CODE.releases[0]!;
  const ann = new Bench().recordStore(name);
  const failure = { node: name, reason: "é".repeat(1000) };
  const labels = Object.fromEntries(Array.from({ length: 16 }, (_, index) => [`key-${index + 10}`, "v".repeat(9)]));
  const bodies: RecordBody[] = [
    { ...SAMPLE_CODE, releases: Array(6).fill(release) },
    { ...SAMPLE_CODE, phase: "undone", releases: Array(5).fill(release), failure },
    {
      ...SAMPLE_SIZE,
      where: Array(8).fill("k=".padEnd(30, "v")),
      moves: Array(MOVES_MAX).fill(SAMPLE_SIZE.moves[0]),
      policy: new Uint8Array(POLICY_BYTES_MAX),
    },
    {
      ...SAMPLE_NODE_SPEC,
      region: name,
      zone: name,
      preset: "local",
      labels,
      managers: Array(MANAGERS_BYTES_MAX / 10).fill("m".repeat(9)),
    },
    {
      ...SAMPLE_NODE_STATUS,
      movesId: SAMPLE_SIZE.id,
      emptyAfter: name,
      attempt: { ...SAMPLE_NODE_STATUS.attempt!, reason: failure.reason },
    },
  ];
  for (const body of bodies) {
    expect(ann.draft(body.kind === "node" ? "" : name, body).bytes.length).toBeWithin(700, RECORD_BYTES_MAX + 1);
  }
});

test("a reason reaches other nodes without characters that a terminal obeys", () => {
  const attempt = { ...SAMPLE_NODE_STATUS.attempt!, reason: "a\u001b[2Jb\nc\u202e" };
  const { body } = new Bench().recordStore("ann").draft("hello", { ...SAMPLE_NODE_STATUS, attempt });
  expect(body.attempt?.reason).toBe("a [2Jb\nc ");
});

test("forged, oversized, far-future and foreign records are dropped and counted", () => {
  const bench = new Bench();
  const ann = bench.recordStore("ann");
  const bob = bench.recordStore("bob");
  const removed = bench.recordStore("old");
  const { bytes } = ann.draft("hello", SAMPLE_SIZE);
  const ofRemoved = removed.draft("hello", SAMPLE_SIZE);
  bench.authority.removed.add(ofRemoved.writer);
  let steadyMs = 0;
  const wire = { broadcast: () => expect.unreachable(), exchange() {} };
  const spreader = new RecordSpreader({
    records: bob,
    wire,
    steadyMs: () => steadyMs,
    random: () => 0,
    hasOthers: false,
    refreshStatus() {},
  });
  for (
    const bad of [
      bytes.with(20, bytes[20]! ^ 1),
      new Uint8Array(RECORD_BYTES_MAX + 1),
      bytes.subarray(0, 100),
      bench.recordStore("cid", { aheadMs: FUTURE_MS_MAX + 1 }).draft("hello", SAMPLE_SIZE).bytes,
      ofRemoved.bytes,
      new Bench().recordStore("eve").draft("hello", SAMPLE_SIZE).bytes,
    ]
  ) spreader.onBroadcast(bad);
  steadyMs = spreader.nextAtMs;
  spreader.tick();
  expect(bob.refused).toEqual({ forged: 1, oversized: 1, malformed: 1, future: 1, stranger: 2, surplus: 0 });
  expect([...bob.table.all()]).toEqual([]);
});

test("no damaged record is taken, and no damaged exchange throws anything but a MalformedError", () => {
  const bench = new Bench();
  const ann = bench.recordStore("ann");
  const bob = bench.recordStore("bob");
  const chance = new Random(1);
  const damaged = (bytes: Uint8Array): Uint8Array => {
    const at = chance.integer(0, bytes.length - 1);
    return chance.withProbability(0.2) ? bytes.subarray(0, at) : bytes.with(at, bytes[at]! ^ chance.integer(1, 255));
  };
  for (const body of [SAMPLE_CODE, SAMPLE_SIZE, SAMPLE_NODE_SPEC, SAMPLE_NODE_STATUS]) {
    const { bytes } = written(ann, body, body.kind === "node" ? "" : "hello");
    for (let count = 0; count < 300; count++) bob.take(damaged(bytes));
  }
  expect([...bob.table.all()]).toEqual([]);
  const talk = new RecordExchange(ann, () => {});
  const answer = answerExchange(talk.begin(), answerer(bob));
  const trade = talk.next(answer)!;
  for (let count = 0; count < 300; count++) {
    try {
      answerExchange(damaged(trade), answerer(bob));
      new RecordExchange(ann, () => {}).next(damaged(answer));
    } catch (error) {
      expect(error).toBeInstanceOf(MalformedError);
    }
  }
});

test("records of one moment are ordered by their bytes, the same way on every node", () => {
  const bench = new Bench();
  const ann = bench.recordStore("ann");
  const bob = bench.recordStore("bob");
  written(ann, SAMPLE_SIZE);
  const higher = written(bob, { ...SAMPLE_SIZE, id: "ff".repeat(8), keep: 7 });
  exchange(bob, ann);
  expect([ann, bob].map(({ table }) => table.get("size", "hello")!.bytes)).toEqual([higher.bytes, higher.bytes]);
  expect(ann.table.get("size-conflict", "hello")!.body).toMatchObject({ node: "ann", change: "keep 3" });
});

test("the end of a roll-out replaces its beginning, and wins against no later release", () => {
  const bench = new Bench();
  const ann = bench.recordStore("ann");
  const bob = bench.recordStore("bob");
  const cid = bench.recordStore("cid");
  const rolling = written(cid, SAMPLE_CODE);
  for (const recordStore of [ann, bob]) recordStore.take(rolling.bytes);
  const later = written(bob, { ...SAMPLE_CODE, id: "01".repeat(8), parent: SAMPLE_CODE.id, generation: 3 });
  bench.nowMs += 1 * MINUTE;
  ann.endorse(rolling, { ...SAMPLE_CODE, phase: "done" });
  exchange(ann, cid);
  expect(cid.table.get("code", "hello")!.body.phase).toBe("done");
  exchange(ann, bob);
  expect(ann.table.get("code", "hello")!.bytes).toEqual(later.bytes);
  expect(ann.table.get("code-conflict", "hello")).toBeUndefined();
});

test("an exchange brings both nodes everything in bounded batches, with the certificates of absent writers", () => {
  const bench = new Bench();
  const ann = bench.recordStore("ann");
  const bob = bench.recordStore("bob");
  const cid = bench.recordStore("cid", { isKnown: () => false });
  for (let index = 0; index < 3 * BATCH_RECORDS_MAX; index++) bob.take(written(ann, SAMPLE_SIZE, `s${index}`).bytes);
  written(cid, SAMPLE_CODE);
  expect(exchange(cid, bob)).toBe(4);
  expect([...cid.table.all()]).toHaveLength(3 * BATCH_RECORDS_MAX + 1);
  expect(cid.table.sums).toEqual(bob.table.sums);
  expect(exchange(cid, bob)).toBe(1);
});

test("a record outlives its writer's certificate, but none is taken from after its end", () => {
  const bench = new Bench();
  bench.authority.notAfterMs = bench.nowMs + 1 * MINUTE;
  const ann = bench.recordStore("ann");
  const bob = bench.recordStore("bob");
  const inTime = written(ann, SAMPLE_CODE);
  bench.nowMs += 2 * DELETION_KEPT_MS;
  expect(bob.take(inTime.bytes)).toMatchObject({ subject: "hello" });
  expect(bob.take(written(ann, SAMPLE_SIZE).bytes)).toBe("stranger");
});

test("a deletion is remembered for 91 days; then it goes with the service's size, and a kept service stays", () => {
  const bench = new Bench();
  const ann = bench.recordStore("ann");
  const bob = bench.recordStore("bob");
  for (const service of ["gone", "kept"]) for (const body of [SAMPLE_SIZE, SAMPLE_CODE]) written(ann, body, service);
  const old = ann.table.get("code", "gone")!;
  const deletion = written(ann, REMOVED, "gone");
  bench.nowMs += DELETION_KEPT_MS;
  ann.sweep();
  expect([DELETION_KEPT_MS / (24 * 60 * MINUTE), ann.take(old.bytes)]).toEqual([91, "known"]);
  bench.nowMs += 1 * MINUTE;
  ann.sweep();
  ann.sweep();
  expect([...ann.table.all()].map(({ subject }) => subject)).toEqual(["kept", "kept"]);
  expect(bob.take(deletion.bytes)).toBe("known");
});

test("a node reads its records and their writers back from its file, but no note", () => {
  const bench = new Bench();
  const stored: StoredEntry[] = [];
  const ann = bench.recordStore("ann");
  const bob = bench.recordStore("bob", { stored });
  for (const body of [SAMPLE_CODE, REMOVED, { kind: "note", bytes: Uint8Array.of(1) } as const]) {
    bob.take(written(ann, body).bytes);
  }
  for (const entries of [stored.toReversed(), [...bob.entries()]]) {
    const again = bench.recordStore("bob", { stored: entries, isKnown: () => false });
    expect([...again.table.all()].map(({ body, writer }) => [body, again.nameOf(writer)])).toEqual([[REMOVED, "ann"]]);
  }
});

test("one writer cannot fill a node's memory", () => {
  const bench = new Bench();
  const ann = bench.recordStore("ann");
  const bob = bench.recordStore("bob");
  const note = ann.draft("s", { kind: "note", bytes: new Uint8Array() });
  for (let index = 0; index < WRITER_RECORDS_MAX; index++) bob.table.put({ ...note, subject: `s${index}` });
  expect(bob.take(note.bytes)).toBe("surplus");
  expect(bob.take(ann.draft("s1", { kind: "note", bytes: Uint8Array.of(1) }).bytes)).toMatchObject({ subject: "s1" });
});

test("a record from a clock that was hours ahead gives way to the next one, also when the file is read later", () => {
  const bench = new Bench();
  const stored: StoredEntry[] = [];
  const ann = bench.recordStore("ann", { stored });
  ann.write("hello", SAMPLE_SIZE, bench.nowMs + 120 * MINUTE);
  expect(written(ann, { ...SAMPLE_SIZE, keep: 7 }).clock).toBe(bench.nowMs);
  bench.nowMs += 180 * MINUTE;
  expect([ann, bench.recordStore("ann", { stored })].map(({ table }) => table.get("size", "hello")!.body.keep)).toEqual(
    [
      7,
      7,
    ],
  );
});

test("a node that has joined again with a new key does not offer what it signed after its old certificate's end", () => {
  const bench = new Bench();
  const stored: StoredEntry[] = [];
  bench.authority.notAfterMs = bench.nowMs - 20 * 24 * 60 * MINUTE;
  const expired = bench.recordStore("old bob", { stored });
  const late = [written(expired, SAMPLE_NODE_SPEC, ""), written(expired, SAMPLE_CODE)];
  expired.sweep();
  expect([...expired.table.all()]).toHaveLength(2);

  const bob = bench.recordStore("new bob", { stored });
  const ann = bench.recordStore("ann");
  expect(late.map(({ bytes }) => ann.take(bytes))).toEqual(["stranger", "stranger"]);
  expect(late.map((record) => bob.canTravel(record))).toEqual([false, false]);
  bob.sweep();
  expect([...bob.table.all()].map(({ body }) => body.kind)).toEqual(["code"]);
});
