import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { CellError, KIB, MIB, MINUTE, SECOND } from "../../base/mod.ts";
import { settled } from "../../base/testing/mod.ts";
import {
  type DownloadSource,
  HEAD_START_MS,
  PROBE_BYTES,
  PROBE_SLOTS,
  raceDownloads,
  ROUND_MS,
  SILENCE_MS,
} from "./download_race.ts";

const STEP_MS = 10;

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/** Resolves when `race` has moved the virtual clock so far. */
function virtualTime(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

interface Behavior {
  /** @default 0 */
  answerMs?: number;
  /** @default true */
  has?: boolean;
  bytesPerSecond: number;
  /** After so many bytes it falls silent, or fails. */
  silentAt?: number;
  failsAt?: number;
  /** After so many bytes it sends just enough not to count as silent, without end. */
  crawlsAt?: number;
}

/** A source on the virtual clock. */
class FakeSource implements DownloadSource {
  sentBytes = 0;
  startsAtMs: number[] = [];

  constructor(readonly name: string, private readonly behavior: Behavior, private readonly sizeBytes: number) {}

  async has(): Promise<boolean> {
    await virtualTime(this.behavior.answerMs ?? 0);
    return this.behavior.has ?? true;
  }

  async download(signal: AbortSignal, onBytes: (count: number) => void): Promise<boolean> {
    const { bytesPerSecond, silentAt = Infinity, failsAt = Infinity, crawlsAt = Infinity } = this.behavior;
    this.startsAtMs.push(performance.now());
    for (let bytes = 0; bytes < this.sizeBytes || bytes >= crawlsAt;) {
      await virtualTime(STEP_MS);
      signal.throwIfAborted();
      if (bytes >= failsAt) throw new CellError("DATA_LOSS", "wrong hash");
      const count = bytes >= silentAt ? 0 : (bytes >= crawlsAt ? 20 * KIB : bytesPerSecond) * STEP_MS / SECOND;
      bytes = bytes + count;
      this.sentBytes = this.sentBytes + count;
      onBytes(count);
    }
    return true;
  }
}

async function race(sizeBytes: number, peers: Record<string, Behavior>, mirrors: Record<string, Behavior> = {}) {
  const make = (all: typeof peers) => Object.entries(all).map(([name, one]) => new FakeSource(name, one, sizeBytes));
  const peerSources = make(peers);
  const mirrorSources = make(mirrors);
  const startMs = performance.now();
  const running = raceDownloads([Promise.resolve(peerSources)], mirrorSources);
  while (Bun.peek.status(running) === "pending" && performance.now() - startMs < MINUTE) {
    await settled();
    jest.advanceTimersByTime(STEP_MS);
  }
  expect(Bun.peek.status(running)).toBe("fulfilled");
  const { winner, failures } = await running;
  const sources = Object.fromEntries([...peerSources, ...mirrorSources].map((source) => [source.name, source]));
  const failed = failures.map(({ source }) => source);
  return { winner: winner?.name, failed, sources, startMs, tookMs: performance.now() - startMs };
}

const FAST = { bytesPerSecond: 10 * MIB };
const SLOW = { bytesPerSecond: 100 * KIB };

test.each([200 * KIB, 20 * MIB])("a slow peer that answers first does not hold up %d bytes", async (sizeBytes) => {
  const alone = await race(sizeBytes, { fast: { ...FAST, answerMs: 50 } });
  const both = await race(sizeBytes, { slow: SLOW, fast: { ...FAST, answerMs: 50 } });
  expect(both.winner).toBe("fast");
  expect(both.tookMs).toBeLessThanOrEqual(alone.tookMs + STEP_MS);
});

test("ten fast peers send little more than one copy together", async () => {
  const { sources } = await race(20 * MIB, Object.fromEntries(Array.from({ length: 10 }, (_, at) => [at, FAST])));
  const sentBytes = Object.values(sources).reduce((sum, { sentBytes }) => sum + sentBytes, 0);
  expect(sentBytes).toBeLessThan(20 * MIB + PROBE_SLOTS * PROBE_BYTES);
});

test("the next peer joins two seconds after the first has fallen silent", async () => {
  const { winner, sources, startMs } = await race(5 * MIB, {
    first: { ...FAST, silentAt: 2 * MIB },
    next: { ...FAST, answerMs: 500 },
  });
  expect(winner).toBe("next");
  expect(sources["next"]!.startsAtMs[0]! - startMs).toBeWithin(SILENCE_MS + 200, SILENCE_MS + 300);
});

test("peers that send a byte now and then count as silent", async () => {
  const drip = { bytesPerSecond: 100 };
  const { winner } = await race(MIB, { a: drip, b: drip, c: drip, d: drip, honest: { ...FAST, answerMs: 100 } });
  expect(winner).toBe("honest");
});

test("a peer that lost the probe phase delivers after the winner has failed", async () => {
  const { winner, failed } = await race(5 * MIB, {
    liar: { ...FAST, failsAt: 3 * MIB },
    honest: { bytesPerSecond: MIB },
  });
  expect({ winner, failed }).toEqual({ winner: "honest", failed: ["liar"] });
});

test("a peer that wins the probe phase and then crawls holds up a mirror or another peer for one round", async () => {
  const liar = { ...FAST, crawlsAt: MIB };
  const late = { ...FAST, answerMs: 500 };
  for (const { winner, tookMs } of [await race(5 * MIB, { liar }, { late }), await race(5 * MIB, { liar, late })]) {
    expect(winner).toBe("late");
    expect(tookMs).toBeLessThan(ROUND_MS + SECOND);
  }
});

test("a peer on trial that is no faster than the leader stops after its turn", async () => {
  const steady = { bytesPerSecond: MIB };
  const { winner, sources } = await race(35 * MIB, { first: steady, second: { ...steady, answerMs: 2000 } });
  expect(winner).toBe("first");
  expect(sources["second"]!.sentBytes).toBeWithin(9 * MIB, 11 * MIB);
});

test("a quick peer spares the mirrors, and a slow one does not keep them waiting", async () => {
  const mirrors = { one: FAST, two: FAST };
  expect((await race(200 * KIB, { peer: FAST }, mirrors)).sources["one"]!.startsAtMs).toEqual([]);
  const { winner, sources } = await race(200 * KIB, { peer: SLOW }, mirrors);
  expect(winner).toBe("one");
  expect(sources["two"]!.startsAtMs).toEqual([]);
});

test("mirrors are asked at once when no peer has the package, each after the one before has failed", async () => {
  const { winner, failed, tookMs } = await race(200 * KIB, { peer: { ...FAST, has: false } }, {
    damaged: { ...FAST, failsAt: 0 },
    whole: FAST,
  });
  expect({ winner, failed }).toEqual({ winner: "whole", failed: ["damaged"] });
  expect(tookMs).toBeLessThan(HEAD_START_MS);
});

test("a race without a winner names every source that failed", async () => {
  const damaged = { ...FAST, failsAt: 0 };
  const { winner, failed } = await race(MIB, { a: damaged, b: { ...FAST, has: false } }, { c: damaged });
  expect({ winner, failed }).toEqual({ winner: undefined, failed: ["a", "c"] });
});
