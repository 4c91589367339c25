import { expect, test } from "bun:test";
import { DAY, HOUR, MINUTE, tolerating } from "../../base/mod.ts";
import {
  forEachFixedSeed,
  mutateJson,
  mutateText,
  mutateValue,
  seedCount,
  SOAK_LIMIT_MS,
} from "../../base/testing/mod.ts";
import { CRON_EVENT, cronProblem, nextOccurrenceMs, readPeerEvents } from "../../schema/events/mod.ts";
import { HandlerRegistry, type KnownHandler, type Party } from "../core/mod.ts";
import { RECORD_COPY, type RecordCopy, SYNC_MESSAGE } from "../peers/message_codecs.ts";
import { ScheduleCore, type ScheduleRecord } from "../schedule_core/mod.ts";
import { scheduleStatus } from "./schedule_status.ts";
import { scheduleOf } from "./scheduler.ts";
import { hasValidVersion, parseCopy } from "./shared_records.ts";

const NOW_MS = Date.UTC(2027, 2, 28);
const OPTIONS = { on: CRON_EVENT, cron: "0 * * * *", timeZone: "Europe/Berlin", timeoutMs: MINUTE, retries: 1 };
const EVENTS = { handles: { report: OPTIONS }, publishes: {} };
const GOOD: Party = { service: "good", sinceMs: NOW_MS, events: JSON.stringify(EVENTS) };
const COPY: RecordCopy = {
  handler: `${CRON_EVENT} good.report`,
  version: 1,
  isInStore: true,
  record: {
    rule: "0 * * * * Europe/Berlin",
    covered: [{ fromMs: NOW_MS - 9 * DAY, toMs: NOW_MS - 8 * DAY }, { fromMs: NOW_MS - DAY, toMs: NOW_MS }],
    runs: [{ id: "run", atMs: NOW_MS, publisher: "bob", runner: "bob", attempts: 1, isLost: false }],
    last: { id: "last", atMs: NOW_MS - HOUR, error: "it has failed" },
  },
};

/** Returns the scheduled handlers that a node knows after bob has declared these services. */
function handlersOf(parties: Party[]): readonly KnownHandler[] {
  const registry = new HandlerRegistry([], ({ events }) => readPeerEvents(events).handles);
  const bytes = SYNC_MESSAGE.encode({ versions: [], declarations: [{ node: "bob", version: 1, parties }] });
  registry.learn("ann", "bob", SYNC_MESSAGE.decode(bytes));
  return registry.handlersOf(CRON_EVENT);
}

/** Follows a schedule for three hours. Expects a status at all times, and only records that can be written. */
function follow(handler: KnownHandler, record?: ScheduleRecord): void {
  const schedule = scheduleOf(handler);
  const core = new ScheduleCore("ann", 0);
  for (let steadyMs = 0; schedule !== undefined && steadyMs < 3 * HOUR; steadyMs += HOUR) {
    const view = { wallMs: NOW_MS + steadyMs, steadyMs, hosts: ["ann"], live: ["ann"], isMember: () => false };
    const { status } = scheduleStatus(handler, { schedule, record, problem: undefined }, String, view.wallMs);
    expect(status.nextAt).toBeValidDate();
    expect(core.reviewAtMs(record, schedule, view)).not.toBeNaN();
    record = core.review(record, schedule, [], view)!;
    RECORD_COPY.encode({ ...COPY, record });
  }
}

test("an odd declaration of handlers does not disturb the schedule of another service", async () => {
  await forEachFixedSeed(seedCount(10, 200, 10_000), (random) => {
    const sinceMs = random.pick([0, 0.5, NOW_MS, Date.UTC(9999, 0), 8.64e15, Number.MAX_SAFE_INTEGER]);
    const events = random.pick([GOOD.events, mutateJson(EVENTS, random).toWellFormed()]);
    const handlers = handlersOf([{ service: mutateValue("x", random).toWellFormed(), sinceMs, events }, GOOD]);
    expect(handlers.map(({ service }) => service)).toContain("good");
    for (const handler of handlers) follow(handler);
  });
}, SOAK_LIMIT_MS);

test("an odd record of a schedule in the store is refused or can be followed", async () => {
  const [handler] = handlersOf([GOOD]);
  await forEachFixedSeed(seedCount(50, 1000, 30_000), (random) => {
    const copy = tolerating(["DATA_LOSS"], () => parseCopy("key", COPY.handler, mutateJson(COPY, random)));
    if (copy === undefined) return;
    // The node files the copy under its handler, and other nodes must accept the next version.
    expect([copy.handler, hasValidVersion(copy)]).toEqual([COPY.handler, true]);
    follow(handler!, copy.record);
  });
}, SOAK_LIMIT_MS);

test("a mutated cron expression is refused, or has ascending occurrences on whole minutes", async () => {
  await forEachFixedSeed(seedCount(100, 3000, 30_000), (random) => {
    const valid = random.pick(["*/5 1-3 * * MON-FRI", "30 2 29 2 *", "0,30 2 28-31 MAR,OCT 0", "@daily"]);
    const cron = mutateText(valid, random, ["0", "1", "7", "31", "60", "-", "/", "/0", ",", "*"]);
    const rule = { cron, timeZone: random.pick(["UTC", "Europe/Berlin", "+01:00", mutateText("Etc/GMT+1", random)]) };
    if (cronProblem(rule) !== undefined) return;
    for (let count = 0, atMs = NOW_MS; count < 3; count++) {
      const nextMs = nextOccurrenceMs(rule, atMs);
      expect([rule, nextMs > atMs, nextMs % MINUTE]).toEqual([rule, true, 0]);
      atMs = nextMs;
    }
  });
}, SOAK_LIMIT_MS);

test("a schedule goes on after a span that ends before it begins, and after spans out of order", () => {
  const [handler] = handlersOf([GOOD]);
  const times = [NOW_MS - DAY, NOW_MS, Date.UTC(9000, 0)];
  const spans = times.flatMap((fromMs) => times.map((toMs) => ({ fromMs, toMs })));
  for (const one of spans) {
    for (const other of spans) follow(handler!, { ...COPY.record, runs: [], covered: [one, other] });
  }
});
