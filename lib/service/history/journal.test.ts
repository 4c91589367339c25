import { expect, spyOn, test } from "bun:test";
import { appendFileSync, existsSync, mkdirSync, rmdirSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { DAY, HOUR, SECOND } from "../../base/mod.ts";
import { eachInHome } from "../../base/testing/mod.ts";
import { logsDirectory } from "../../host/home/mod.ts";
import type { KnownEntry } from "./entry.ts";
import { FILE_BYTES_MAX, Journal } from "./journal.ts";
import { trimEntries } from "./retention.ts";

const DEPLOY: KnownEntry = { at: new Date(), kind: "deploy", service: "web", text: "release 1 deployed" };
let path = "";
let logged = [] as string[];
let journal: Journal;
eachInHome(() => {
  path = join(logsDirectory(), "history.jsonl");
  logged = [];
  const lines = logged;
  journal = new Journal((line) => lines.push(line));
});

function crash(atMs: number, service = "web"): KnownEntry {
  return { at: new Date(atMs), kind: "crash", service, text: `pid ${atMs} crashed` };
}

test("a crash loop is one entry, and a later crash another", () => {
  journal.add([0, SECOND, 30 * SECOND, HOUR].map((atMs) => crash(atMs)));
  expect(journal.read(HOUR)).toEqual([{ ...crash(0), repeats: 3, lastAt: new Date(30 * SECOND) }, crash(HOUR)]);
  expect(journal.read(90 * DAY + HOUR)).toEqual([crash(HOUR)]);
});

test("crashes displace neither deploys nor the crash of another service", () => {
  const many = Array.from({ length: 50 }, (_, index) => crash(index * HOUR));
  const deploys = [1, 2, 3].map((release) => ({ ...DEPLOY, release }));
  expect(trimEntries([...deploys, crash(0, "mail"), ...many], 350)).toEqual([
    ...deploys,
    crash(0, "mail"),
    ...many.slice(-2),
  ]);
});

test("damaged lines cost no other entry, and a file beyond its limit is rewritten", () => {
  journal.add([DEPLOY]);
  appendFileSync(path, '\nnull\n{"format":1,"at":1e15,"kind":"a","text":"b","commit":null}\n{"format":1,"at');
  truncateSync(path, FILE_BYTES_MAX);
  journal.add([{ ...DEPLOY, user: "m".repeat(9000) }]);
  expect(journal.read()).toEqual([{ ...DEPLOY, user: `${"m".repeat(500)}...` }]);
  expect(statSync(path).size).toBeLessThan(1000);
});

test("entries wait for a disk that fails, and nothing is written without one", () => {
  journal.add([]);
  expect(existsSync(path)).toBe(false);
  mkdirSync(path);
  journal.add([DEPLOY]);
  journal.add([]);
  expect(logged).toHaveLength(1);
  rmdirSync(path);
  journal.add([]);
  expect(new Journal(() => {}).read()).toEqual([DEPLOY]);
});

test("a finding that comes and goes is one pair of entries, and is never shown as closed while it is open", async () => {
  const after = async (kind: KnownEntry["kind"]): Promise<string[]> => {
    journal.add([{ at: new Date(), kind, key: "disk", text: "" }]);
    return (await journal.select({ entriesMax: 9 })).map(({ kind, repeats = 1 }) => `${kind} ${repeats}`);
  };
  await after("finding-opened");
  expect(await after("finding-closed")).toEqual(["finding-opened 1", "finding-closed 1"]);
  expect(await after("finding-opened")).toEqual(["finding-opened 2"]);
  expect(await after("finding-closed")).toEqual(["finding-opened 2", "finding-closed 1"]);
});

test("a slow query lets other work run, and the next query has the entries that were added meanwhile", async () => {
  journal.add([DEPLOY]);
  let nowMs = 0;
  using _clock = spyOn(performance, "now").mockImplementation(() => nowMs += SECOND);
  setImmediate(() => journal.add([{ ...DEPLOY, release: 2 }]));
  expect(await journal.select({ entriesMax: 9 })).toHaveLength(1);
  expect(await journal.select({ entriesMax: 9 })).toHaveLength(2);
});
