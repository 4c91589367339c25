import { expect, test } from "bun:test";
import type { LogQuery, RemoteLogLine } from "../../service/agent_api/mod.ts";
import { CellError } from "../../base/mod.ts";
import { fakeReading } from "../../service/inspect/testing/fake_reading.ts";
import { fakeMember, fakeReport } from "../poller/testing/fake_node.ts";
import { jsonLinesStream } from "./json_lines_stream.ts";
import { BATCH_ROWS_MAX, FOLLOWED_MAX, LogFeed, type LogFilter, type LogSource } from "./log_feed.ts";
import type { LogBatch } from "./overview_types.ts";

/** One node whose services have all logged `texts`. Each connection to a log is lost after them. */
class Logs implements LogSource {
  readonly asked: { query: LogQuery; signal: AbortSignal }[] = [];
  readonly #read: Promise<void>[] = [];

  constructor(public services: string[], private readonly texts: readonly string[]) {}

  nodes() {
    const readings = this.services.map((service) => fakeReading({}, { instance: `${service}@1` }));
    return [{ member: fakeMember("pi"), report: fakeReport(readings) }];
  }

  async *logs(_: unknown, query: LogQuery, signal: AbortSignal): AsyncGenerator<RemoteLogLine> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.asked.push({ query, signal });
    this.#read.push(promise);
    for (const [at, text] of this.texts.entries()) {
      if (at < (query.since?.getTime() ?? 0)) continue;
      yield {
        instance: `${query.service}@1`,
        time: new Date(at),
        stream: text.includes("!") ? "stderr" : "stdout",
        text,
      };
    }
    setImmediate(resolve);
    throw new CellError("UNAVAILABLE", "lost");
  }

  /** The batch after every log was read. */
  async batch(feed: LogFeed, nowMs = 0): Promise<LogBatch> {
    feed.take(nowMs);
    await Promise.all(this.#read);
    return feed.take(nowMs);
  }
}

function feedOf(logs: Logs, filter: Partial<LogFilter> = {}): LogFeed {
  return new LogFeed(logs, { service: undefined, match: "", maySee: () => true, ...filter });
}

test.each([
  ["", ["Order paid", "order failed!", "ping"]],
  ["  ORDER ", ["Order paid", "order failed!"]],
  ["order -paid", ["order failed!"]],
  ["stderr hello@1", ["order failed!"]],
  [".*", []],
])("the filter %j finds %j", async (match, texts) => {
  const logs = new Logs(["hello"], ["Order paid", "order failed!", "ping"]);
  using feed = feedOf(logs, { match });
  expect((await logs.batch(feed)).rows.map(({ text }) => text)).toEqual(texts);
});

test("colours are dropped, other controls are shown, and a long line is cut", async () => {
  const logs = new Logs(["hello"], ["\x1b[31mred\x1b[0m\t\u202e\r", "x".repeat(60_000)]);
  using feed = feedOf(logs);
  expect((await logs.batch(feed)).rows.map(({ text }) => text)).toEqual([
    "red  \\u202e\\u000d",
    `${"x".repeat(2000)}…`,
  ]);
});

test("of a flood the newest lines are sent, and the others are counted", async () => {
  const logs = new Logs([], Array.from({ length: 5000 }, (_, at) => `line ${at}`));
  using feed = feedOf(logs);
  for (let batch = 0; batch < 4; batch++) feed.take(0);
  logs.services = ["hello"];
  const { rows, skipped } = await logs.batch(feed);
  expect([rows.length, rows.at(-1)!.text, skipped]).toEqual([BATCH_ROWS_MAX, "line 4999", 5000 - BATCH_ROWS_MAX]);
});

test("a log whose connection was lost goes on later without repeating a line", async () => {
  const logs = new Logs(["hello"], ["one", "two"]);
  using feed = feedOf(logs);
  await logs.batch(feed);
  await logs.batch(feed, 1000);
  expect(logs.asked.length).toBe(1);
  expect((await logs.batch(feed, 5000)).rows).toEqual([]);
  expect(logs.asked.length).toBe(2);
});

test("a feed follows a bounded number of logs, only the ones that its viewer may see, and ends them all", async () => {
  const logs = new Logs(["secret", ...Array.from({ length: FOLLOWED_MAX + 2 }, (_, at) => `s${at}`)], []);
  {
    using feed = feedOf(logs, { maySee: (service) => service !== "secret" });
    expect((await logs.batch(feed)).unfollowed).toBe(2);
  }
  expect(logs.asked.map(({ query }) => query.service)).not.toContain("secret");
  expect(logs.asked.map(({ signal }) => signal.aborted)).toEqual(new Array(FOLLOWED_MAX).fill(true));
});

test("a stream of lines ends its source once, when the client leaves or its token is revoked", async () => {
  for (const how of ["leaves", "revoked"]) {
    let lines = 0;
    let ends = 0;
    const revoked = new AbortController();
    const source = { next: () => ({ line: ++lines }), [Symbol.dispose]: () => void ends++ };
    const reader = jsonLinesStream(source, 1, [revoked.signal]).body!.getReader();
    for (const line of [1, 2]) expect(new TextDecoder().decode((await reader.read()).value)).toBe(`{"line":${line}}\n`);
    if (how === "leaves") await reader.cancel();
    revoked.abort();
    while (!(await reader.read()).done);
    expect(ends).toBe(1);
  }
});
