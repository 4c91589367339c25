import { Database } from "bun:sqlite";
import { expect, spyOn, test } from "bun:test";
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type CellError, MIB } from "../../base/mod.ts";
import { eachInFolder, thrownBy } from "../../base/testing/mod.ts";
import type { StoreChange } from "../core/mod.ts";
import { EventStore, UNWRITTEN_BYTES_MAX } from "./event_store.ts";
import { EventDatabase } from "./event_database.ts";

let path: string;
eachInFolder((folder) => void (path = join(folder, "events.db")));

function add(sequence: number, handlers = ["h"], payload = Uint8Array.of(sequence)): StoreChange & { kind: "add" } {
  const jobs = handlers.map((handler) => ({ handler, key: "k", keyRule: "id ", attempts: 0, failures: 0, dueAtMs: 0 }));
  const event = { sequence, id: `id-${sequence}`, publishedAtMs: 7, bytes: payload.length, jobs };
  return { kind: "add", event, payload, isRevived: false };
}

function dead(sequence: number, diedAtMs = Date.now()): StoreChange {
  return { kind: "dead", sequence, handler: "h", attempts: 6, diedAtMs, code: "UNKNOWN", message: "no" };
}

function written(store: EventStore, change: StoreChange): Promise<CellError | undefined> {
  return new Promise((resolve) => store.write(change, resolve));
}

test("the database syncs by F_FULLFSYNC where there is one", () => {
  using run = spyOn(Database.prototype, "run");
  const database = new EventDatabase(path);
  const connection = run.mock.contexts[0] as Database;
  const pragmas = ["fullfsync", "checkpoint_fullfsync"].map((name) => connection.query(`PRAGMA ${name}`).values());
  expect(pragmas).toEqual([[[1]], [[1]]]);
  database.close();
});

test("an event stays until its last handler is done, and a dead letter until it is revived or dropped", () => {
  const database = new EventDatabase(path);
  const retry = { kind: "retry", sequence: 1, handler: "h", attempts: 2, failures: 1, dueAtMs: 9 } as const;
  database.commit([
    add(1, ["g", "h"]),
    add(2),
    add(3),
    { kind: "done", sequence: 1, handler: "g" },
    retry,
    dead(2),
    dead(3),
  ]);
  expect(database.waiting()).toMatchObject([{
    id: "id-1",
    bytes: 1,
    jobs: [{ handler: "h", attempts: 2, dueAtMs: 9 }],
  }]);
  expect(database.deadCounts()).toEqual([{ handler: "h", dead: 2 }]);
  expect(database.dead(null)).toMatchObject([{ id: "id-3", payload: null }, { id: "id-2" }]);
  expect(database.dead("id-2")).toMatchObject([{ key: "k", attempts: 6, message: "no", payload: Uint8Array.of(2) }]);
  database.commit([{ ...add(2), isRevived: true }, { kind: "done", sequence: 1, handler: "h" }]);
  expect([database.drop("id-3"), database.drop("id-3"), database.dead(null)]).toEqual([["h"], [], []]);
  expect(database.waiting().map(({ id }) => id)).toEqual(["id-2"]);
  database.close();
});

test("dead letters stay whatever their age, and at their bound the store takes no new events", async () => {
  const database = new EventDatabase(path);
  database.commit([1, 2, 3].flatMap((sequence) => [add(sequence), dead(sequence, 0)]));
  database.close();
  const store = new EventStore(path, expect.unreachable, () => {});
  await store.load();
  expect(await store.dead(null)).toHaveLength(3);
  const bound = { letters: 3, bytes: 100 };
  const full = { code: "RESOURCE_EXHAUSTED", retryable: true };
  expect(thrownBy(() => store.assertRoomForDead(bound))).toMatchObject(full);
  await store.drop("id-1");
  await store.putDead(await store.dead("id-2"));
  store.assertRoomForDead(bound);
  expect(await store.dropDeadOf("h")).toBe(2);
  await written(store, add(4, ["h"], new Uint8Array(bound.bytes)));
  await written(store, dead(4));
  expect(thrownBy(() => store.assertRoomForDead(bound))).toMatchObject(full);
  await written(store, { ...add(4), isRevived: true });
  store.assertRoomForDead(bound);
  await store.close();
});

test("the first event makes the file, changes of one turn share a flush, and the next store finds them", async () => {
  let flushes = 0;
  const store = new EventStore(path, expect.unreachable, () => flushes++);
  expect([await store.load(), await store.dead(null), existsSync(path)]).toEqual([[], [], false]);
  expect(await Promise.all([1, 2, 3].map((sequence) => written(store, add(sequence))))).toEqual(
    Array(3).fill(undefined),
  );
  expect([flushes, statSync(path).mode & 0o777]).toEqual([1, 0o600]);
  store.write({ kind: "done", sequence: 1, handler: "h" });
  await store.close();

  const next = new EventStore(path, expect.unreachable, () => {});
  expect((await next.load()).map(({ sequence }) => sequence)).toEqual([2, 3]);
  expect([next.payloadOf(3), next.payloadOf(1)]).toEqual([Uint8Array.of(3), undefined]);
  await next.close();
});

test("a failed write refuses its events, and its outcomes are written later", async () => {
  const log: string[] = [];
  const store = new EventStore(path, (line) => log.push(line), () => {});
  await written(store, add(1));
  const done = written(store, { kind: "done", sequence: 1, handler: "h" });
  // One handler twice breaks a constraint, and with it the transaction.
  expect(await written(store, add(2, ["h", "h"]))).toMatchObject({ code: "UNAVAILABLE" });
  expect([await written(store, add(3)), await done]).toEqual([undefined, undefined]);
  expect((await store.load()).map(({ sequence }) => sequence)).toEqual([3]);
  expect(log).toEqual([expect.stringContaining(`error: events: using ${path}`)]);
  await store.close();
});

test("publishing fails while the disk is far behind", async () => {
  const store = new EventStore(path, expect.unreachable, () => {});
  // Counted as large, and small to write.
  const payload = Object.defineProperty(new Uint8Array(1), "length", { value: MIB });
  for (let sequence = 1; sequence <= UNWRITTEN_BYTES_MAX / MIB; sequence++) store.write(add(sequence, ["h"], payload));
  expect(thrownBy(() => store.assertHeadroom())).toMatchObject({ code: "RESOURCE_EXHAUSTED", retryable: true });
  await store.flushed();
  store.assertHeadroom();
  await store.close();
});

test.each([
  ["a damaged file", () => writeFileSync(path, "no database ".repeat(99)), "DATA_LOSS", "cell restart nucleus"],
  [
    "a later format",
    () => {
      using database = new Database(path);
      database.run("PRAGMA user_version = 99");
    },
    "UNAVAILABLE",
    "its format is 99",
  ],
])("%s is left as it is, and publishing says why it fails", async (_, make, code, words) => {
  make();
  const before = readFileSync(path);
  const store = new EventStore(path, () => {}, () => {});
  expect(await store.load()).toEqual([]);
  expect(thrownBy(() => store.assertHeadroom())).toMatchObject({ code, message: expect.stringContaining(words) });
  await store.close();
  expect(readFileSync(path)).toEqual(before);
});

test("a file that was cut to nothing is used anew, with a warning", async () => {
  writeFileSync(path, "");
  const logged: string[] = [];
  const store = new EventStore(path, (line) => void logged.push(line), () => {});
  expect([await store.load(), await written(store, add(1))]).toEqual([[], undefined]);
  await store.close();
  expect(logged).toEqual([expect.stringContaining("events.db is empty")]);
});

test("a file that cannot be read at the start is read as soon as it can", async () => {
  const tables = new EventDatabase(path);
  tables.commit([add(1)]);
  tables.close();
  using database = new Database(path);
  database.run("PRAGMA user_version = 99");
  const store = new EventStore(path, () => {}, () => {});
  const late = Promise.withResolvers<unknown>();
  expect(await store.load(late.resolve)).toEqual([]);
  expect(() => store.assertLoaded()).toThrow("its format is 99");
  database.run("PRAGMA user_version = 2");
  expect(await late.promise).toMatchObject([{ id: "id-1" }]);
  store.assertHeadroom();
  await store.close();
});

test("a page of dead letters begins at its cursor, and sorts nothing", () => {
  const tables = new EventDatabase(path);
  const events = [1, 2, 3].map((n) => ({ ...add(n), event: { ...add(n).event, publishedAtMs: n } }));
  tables.commit([...events, dead(3), dead(2), dead(1)]);
  using query = spyOn(Database.prototype, "query");
  expect(tables.earliestDead(["h"], null, 2).map(({ id }) => id)).toEqual(["id-2", "id-3"]);
  const [sql] = query.mock.calls.find(([text]) => text.includes("ORDER BY"))!;
  using database = new Database(path);
  expect(JSON.stringify(database.query(`EXPLAIN QUERY PLAN ${sql}`).all("[]", 0, 0, 0))).not.toMatch(
    /SCAN dead|B-TREE/,
  );
  tables.close();
});

test("a new file has the number that Cell 0.4.0 opens, so that an upgrade can be rolled back", () => {
  new EventDatabase(path).close();
  using database = new Database(path);
  expect(database.query("PRAGMA user_version").get()).toEqual({ user_version: 2 });
});
