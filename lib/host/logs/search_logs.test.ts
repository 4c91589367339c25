import { afterAll, beforeAll, expect, spyOn, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { SECOND, YIELD_INTERVAL_MS } from "../../base/mod.ts";
import { lacksTools } from "../../base/testing/mod.ts";
import { formatAccess } from "./access_line.ts";
import { linePrefix } from "./log_line.ts";
import { archiveFolder, logPaths } from "./log_paths.ts";
import { collectPages, type FoundLines, LINES_MAX, type LogSearch, searchLogs } from "./search_logs.ts";
import { archiveNow } from "./testing/archive_now.ts";
import { TemporaryHome } from "./testing/temporary_home.ts";

const START_MS = Date.UTC(2026, 10, 21);
const FILE_LINES = 6000;
const FILES = 5;
/** Three lines share each time. */
const timeOf = (number: number): number => START_MS + Math.floor(number / 3) * SECOND;

let home: TemporaryHome;

beforeAll(async () => {
  home = new TemporaryHome();
  for (let file = 0; file < FILES; file++) {
    const lines = Array.from({ length: FILE_LINES }, (_, index) => {
      const number = file * FILE_LINES + index;
      const text = `${number} order ${number * 7919 % 2000} ${number % 97 === 0 ? "für $5.00 [a-z]*" : "paid"}`;
      return `${linePrefix(timeOf(number), number % 1000 === 0 ? "stderr" : "stdout")}${text}\n`;
    });
    writeFileSync(logPaths("web@1")[file < FILES - 1 ? "old" : "current"], lines.join(""));
    await archiveNow();
  }
});
afterAll(() => home[Symbol.dispose]());

function search(more: Partial<LogSearch>): Promise<FoundLines> {
  return collectPages(searchLogs({ logs: ["web"], limit: LINES_MAX, ...more }));
}

const texts = async (more: Partial<LogSearch>): Promise<string[]> => (await search(more)).lines.map(({ text }) => text);

function write(log: string, lines: readonly string[]): void {
  writeFileSync(logPaths(log).current, lines.map((text) => `${linePrefix(START_MS, "stdout")}${text}\n`).join(""));
}

test.skipIf(lacksTools("zstdcat")).each(["order 17", "order 17 ", "für", "[a-z]*", "$5.", "Order", "paid", "29999 "])(
  "a search for %p finds what zstdcat and grep find",
  async (grep) => {
    const script = '{ zstdcat "$1"/*.zst; cat "$2"; } | cut -c28- | grep -F -e "$3"';
    const { stdout } = Bun.spawnSync([
      "sh",
      "-c",
      script,
      "sh",
      archiveFolder("web@1"),
      logPaths("web@1").current,
      grep,
    ]);
    expect(await texts({ grep })).toEqual(stdout.toString().split("\n").slice(0, -1));
  },
);

test("the time and the stream's letter are no part of a line's text", async () => {
  expect(await texts({ grep: "2026-11" })).toEqual([]);
  expect(await texts({ grep: "o 17 order" })).toEqual([]);
});

test("pages that each end a millisecond before the last one have every line once", async () => {
  const pages: number[][] = [];
  for (let until = new Date(timeOf(FILES * FILE_LINES)), hasMore = true; hasMore;) {
    const found = await search({ limit: 1000, until });
    pages.unshift(found.lines.map(({ text }) => parseInt(text)));
    hasMore = found.hasMore;
    until = new Date(found.lines[0]!.time.getTime() - 1);
  }
  expect(pages.at(-1)).toHaveLength(1002);
  expect(pages.flat()).toEqual(Array.from({ length: FILES * FILE_LINES }, (_, number) => number));
});

test("a search opens only the pieces that its times and its limit need", async () => {
  using opened = spyOn(Bun, "zstdDecompressSync");
  const range = { since: new Date(timeOf(9000)), until: new Date(timeOf(9003)) };
  expect((await texts(range)).map((text) => parseInt(text))).toEqual([9000, 9001, 9002, 9003, 9004, 9005]);
  expect(opened).toHaveBeenCalledTimes(1);
  expect(await texts({ grep: "29999 order", limit: 1 })).toHaveLength(1);
  expect(opened).toHaveBeenCalledTimes(1);
});

test("a long search lets other work run after each block, and tells its caller that it goes on", async () => {
  let nowMs = 0;
  using _clock = spyOn(performance, "now").mockImplementation(() => nowMs += 10 * YIELD_INTERVAL_MS);
  let turns = 0;
  const count = (): void => void (turns++, waiting = setImmediate(count));
  let waiting = setImmediate(count);
  const pages = await Array.fromAsync(searchLogs({ logs: ["web"], limit: 1, grep: "absent" }));
  clearImmediate(waiting);
  expect(turns).toBeGreaterThan(20);
  expect(pages.filter(({ end }) => end === undefined).length).toBeGreaterThan(2);
});

test("words match in any case, also the instance and the stream, and a minus excludes", async () => {
  const numbers = async (words: string[]): Promise<number[]> => (await texts({ words })).map((text) => parseInt(text));
  expect(await numbers(["STDERR", "FÜR"])).toEqual([0]);
  expect(await numbers(["web@1", "stderr", "-PAID", "-"])).toEqual([0]);
  expect(await numbers(["PAID", "29999"])).toEqual([29999]);
  expect(await numbers(["-order"])).toEqual([]);
});

test("a text is found across a program's colours", async () => {
  const colored = ["order \x1b[33m17\x1b[39m failed", "order\x1b(B\x1b[m\x1b[K 17"];
  write("paint@1", ["first", ...colored, "order 18", "\x1b[17morder"]);
  expect(await texts({ logs: ["paint"], grep: "order 17" })).toEqual(colored);
  write("paint@1", ["first", "Fai\x1b[1mled"]);
  expect(await texts({ logs: ["paint"], words: ["failed"] })).toHaveLength(1);
});

test("native output that matches has the time of the line before it", async () => {
  const stamped = (seconds: number): string => `${linePrefix(START_MS + seconds * SECOND, "stdout")}line\n`;
  writeFileSync(logPaths("native@1").current, `${stamped(1)}${stamped(2)}other\npanic\n${stamped(3)}panic\n`);
  const { lines } = await search({ logs: ["native"], grep: "panic" });
  expect(lines.map(({ time }) => (time.getTime() - START_MS) / SECOND)).toEqual([2, 3]);
});

test("a slow request is one whose own duration reaches the limit", async () => {
  const entry = {
    address: "::1",
    method: "GET",
    host: "shop",
    path: "/",
    status: 200,
    referrer: "",
    userAgent: "9999ms ",
  };
  write("web.access", [5, 999, 1000, 1499, 1500, 12_000].map((durationMs) => formatAccess({ ...entry, durationMs })));
  const durations = async (slowerMs: number): Promise<number[]> =>
    (await texts({ logs: ["web.access"], slowerMs })).map((text) => parseInt(text.split(" ")[5]!));
  expect(await durations(1000)).toEqual([1000, 1499, 1500, 12_000]);
  expect(await durations(1500)).toEqual([1500, 12_000]);
});
