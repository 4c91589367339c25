import { Database } from "bun:sqlite";
import { afterAll, expect, test } from "bun:test";
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "../../base/mod.ts";
import { type JournalEvent, JournalWatch } from "./journal_watch.ts";
import { WrittenPages } from "./written_pages.ts";

const PAGE_BYTES = 512;
const PAGE_COUNT = 100;
const FREE_PAGE = 99;
const folder = mkdtempSync(join(tmpdir(), "cell-journal-"));
const path = join(folder, "a.db-journal");
const written = new WrittenPages();
afterAll(() => rmSync(folder, { recursive: true }));

/** Encodes a journal with these pages. Page 1 is a trunk of the freelist, and lists `FREE_PAGE`. */
function journalOf(nonce: number, indexes: number[]): Buffer {
  const encode = (length: number, words: number[]): Buffer =>
    Buffer.concat([Buffer.from(Uint32Array.from(words).buffer).swap32()], length);
  const header = encode(512, [0xd9d505f9, 0x20a163d7, 0xffffffff, nonce, PAGE_COUNT, 512, PAGE_BYTES]);
  const records = indexes.flatMap((index) => [
    encode(4 + PAGE_BYTES, index === 1 ? [2, 0, 1, FREE_PAGE + 1] : [index + 1]),
    encode(4, [nonce]),
  ]);
  return Buffer.concat([header, ...records]);
}

/** Plays transactions that write their pages one by one, and notes those pages. Yields after each system call. */
function* program(modes: string[], pages: number[]): Generator<JournalEvent, void, void> {
  for (const [nonce, mode] of modes.entries()) {
    if (mode !== "OFF" && !existsSync(path)) {
      writeFileSync(path, "");
      yield "journal created";
    }
    const indexes = nonce % 2 === 0 ? [2 * nonce, 2 * nonce + 1] : [2 * nonce];
    for (const [at, index] of indexes.entries()) {
      if (mode !== "OFF") {
        writeFileSync(path, journalOf(nonce, indexes.slice(0, at + 1)), { flag: "r+" });
        yield "journal written";
      }
      pages.push(index, ...index === 1 ? [FREE_PAGE] : []);
      yield "database written";
    }
    if (mode === "DELETE" || mode === "crash") yield "journal closed";
    if (mode === "OFF" || mode === "crash") continue;
    if (mode === "DELETE") rmSync(path);
    else writeFileSync(path, Buffer.alloc(mode === "PERSIST" ? 28 : 0), { flag: mode === "PERSIST" ? "r+" : "w" });
    yield mode === "DELETE" ? "journal removed" : "journal written";
  }
}

/**
 * Expects that the watch records each written page, while the program makes `lead()` calls between any two of its own.
 * Returns how often it had to record all pages.
 */
function countMisses(modes: string[], lead: () => number): number {
  rmSync(path, { force: true });
  written.take(PAGE_COUNT);
  const pages = [] as number[];
  const seenPages = [] as number[];
  const events = [] as JournalEvent[];
  const calls = program(modes, pages);
  const advance = (count: number): void => {
    for (let call; count-- > 0 && !(call = calls.next()).done;) events.push(call.value);
  };
  using watch = new JournalWatch({
    takeEvents: () => {
      advance(lead());
      seenPages.push(...pages.splice(0));
      const taken = events.splice(0);
      advance(lead());
      return taken;
    },
    openJournal: () => existsSync(path) ? openSync(path, "r") : undefined,
    closeJournal: closeSync,
    written,
    pageBytes: PAGE_BYTES,
  });
  let misses = 0;
  for (advance(1); events.length > 0; advance(1)) {
    watch.catchUp();
    const { indexes, from } = written.take(PAGE_COUNT);
    expect(seenPages.splice(0).filter((index) => index < from && !indexes.includes(index)), modes.join()).toEqual([]);
    if (from === 0) misses++;
  }
  return misses;
}

test.each(["DELETE", "TRUNCATE", "PERSIST"])("a watch that keeps up misses no journal in the mode %s", (mode) => {
  expect(countMisses([mode, mode, mode], () => 0)).toBe(0);
});

test("a write without a journal counts for all pages", () => {
  expect(countMisses(["PERSIST", "OFF", "DELETE"], () => 0)).toBe(1);
});

test("the journal of a crashed program does not explain a later write", () => {
  expect(countMisses(["crash", "OFF"], () => 0)).toBe(1);
});

test("a watch that is late at any point records every written page", () => {
  const random = seededRandom(1);
  const modes = Array.from({ length: 40 }, () => ["DELETE", "PERSIST", "OFF"][Math.floor(2.2 * random())]!);
  let misses = 0;
  for (let run = 0; run < 6; run++) misses += countMisses(modes, () => random() < 0.75 ? 0 : Math.ceil(4 * random()));
  expect(misses).toBeGreaterThan(0);
});

test("the next transaction's journal does not explain a write", () => {
  // The watch learns of the second transaction's write, but opens the journal only after the third has begun.
  const leads = [...Array<number>(8).fill(0), 2, 4];
  expect(countMisses(["OFF", "DELETE", "DELETE"], () => leads.shift() ?? 0)).toBe(3);
});

test.each([["ROLLBACK", "DELETE"], ["ROLLBACK", "PERSIST"], ["COMMIT", "DELETE"]])(
  "the free pages that a transaction has overwritten are recorded by its %s, in the mode %s",
  (end, mode) => {
    const file = join(folder, `${end}-${mode}.db`);
    using database = new Database(file);
    database.run(`PRAGMA page_size=${PAGE_BYTES}; PRAGMA synchronous=OFF;
      CREATE TABLE t AS SELECT zeroblob(12000) AS a; CREATE TABLE u AS SELECT zeroblob(30000); DELETE FROM u;
      PRAGMA journal_mode=${mode}; PRAGMA synchronous=NORMAL; PRAGMA cache_size=20; BEGIN`);
    const before = readFileSync(file);
    const events: JournalEvent[] = [];
    using watch = new JournalWatch({
      takeEvents: () => events.splice(0),
      openJournal: () => existsSync(`${file}-journal`) ? openSync(`${file}-journal`, "r") : undefined,
      closeJournal: closeSync,
      written,
      pageBytes: PAGE_BYTES,
    });
    const run = (sql: string, ...caused: JournalEvent[]): void => {
      database.run(sql);
      events.push(...caused);
      watch.catchUp();
    };
    written.take(PAGE_COUNT);
    // The update overflows the cache, so the journal's only sync precedes the record of the freelist's trunk.
    run("UPDATE t SET a = randomblob(12000)", "journal written", "database written");
    run("INSERT INTO u VALUES (randomblob(25000))", "journal written", "database written");
    if (end === "COMMIT") events.push("journal written");
    run(end, "database written", mode === "DELETE" ? "journal removed" : "journal written");
    const after = readFileSync(file);
    const { indexes, from } = written.take(PAGE_COUNT);
    for (const index of indexes) after.copy(before, index * PAGE_BYTES, index * PAGE_BYTES, (index + 1) * PAGE_BYTES);
    expect(before.subarray(0, from * PAGE_BYTES).equals(after.subarray(0, from * PAGE_BYTES))).toBe(true);
    expect(from > 0).toBe(end === "COMMIT");
  },
);
