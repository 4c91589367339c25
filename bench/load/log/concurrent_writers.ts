/**
 * Writers that each wait for their last entry of 100 bytes before they write the next: `bun concurrent_writers.ts SIDE FOLDER`. A
 * line of stdin says how many and for how long.
 */
import type { Entry } from "../../../lib/raft/mod.ts";
import { percentile } from "../../harness/statistics.ts";
import { type SideName, SIDES } from "./log_backends.ts";

const DATA = new Uint8Array(100).fill(7);
const LOOK_EVERY_MS = 1;

export interface WritersRequest {
  readonly writers: number;
  readonly durationMs: number;
}

export interface WritersAnswer {
  readonly writesPerSecond: number;
  readonly p99Ms: number;
  /** The longest time in which the event loop did nothing else. */
  readonly stallMs: number;
}

const [side = "", folder = ""] = process.argv.slice(2);
const store = await SIDES[side as SideName](folder);
let index = 0;

/** All writers begin at once. Those that wait at the same time share a group, so a group's time is that of each. */
async function write({ writers, durationMs }: WritersRequest): Promise<WritersAnswer> {
  const times: number[] = [];
  const stall = watchStalls();
  const started = performance.now();
  let now = started;
  while (now - started < durationMs) {
    const entries = Array.from(
      { length: writers },
      (): Entry => ({ index: ++index, term: 1, kind: "command", data: DATA }),
    );
    await store(entries);
    const before = now;
    now = performance.now();
    times.push(now - before);
  }
  const writesPerSecond = (times.length * writers * 1_000) / (now - started);
  return { writesPerSecond, p99Ms: percentile(times, 0.99), stallMs: stall() };
}

function watchStalls(): () => number {
  let last = performance.now();
  let longest = 0;
  const look = (): void => {
    const now = performance.now();
    longest = Math.max(longest, now - last);
    last = now;
  };
  const timer = setInterval(look, LOOK_EVERY_MS);
  return () => {
    clearInterval(timer);
    look();
    return longest;
  };
}

console.log(JSON.stringify({ ready: true }));
for await (const line of console) {
  if (line !== "") console.log(JSON.stringify(await write(JSON.parse(line))));
}
