/** Publishes events and handles them in one process, so that one clock measures the way between. The same for both sides. */

/** An event of about 100 bytes. */
export interface Found {
  protocol: string;
  amountUsd: number;
  note: string;
  /** By `performance.now`. */
  sentAtMs: number;
}

/** One round: `inFlight` publishers send events for `durationMs`, each with `pauseMs` between two. */
export interface EventRound {
  inFlight: number;
  durationMs: number;
  pauseMs: number;
}

/** The figures of one round. */
export interface EventFigures {
  acknowledgedPerSecond: number;
  /** Until the last one has reached its handler. */
  handledPerSecond: number;
  /** From the call that publishes to the start of the handler. */
  p50Micros: number;
  p99Micros: number;
  /** Acknowledged and never handled. */
  lost: number;
}

const KEYS = 1000;
/** An event counts as lost when none has arrived for this long. */
const QUIET_MS = 10_000;

let published = 0;
const unhandled = new Set<number>();
let micros: number[] = [];
let lastAtMs = 0;

/** The handler. */
export function handleFound({ amountUsd, sentAtMs }: Found): void {
  lastAtMs = performance.now();
  if (unhandled.delete(amountUsd)) micros.push((lastAtMs - sentAtMs) * 1000);
}

/** `publish` resolves when the event is acknowledged. */
export async function runRound(publish: (found: Found) => Promise<unknown>, round: EventRound): Promise<EventFigures> {
  const first = published;
  const startMs = performance.now();
  micros = [];
  await Promise.all(Array.from({ length: round.inFlight }, async () => {
    while (performance.now() - startMs < round.durationMs) {
      const amountUsd = published++;
      unhandled.add(amountUsd);
      await publish({ protocol: `p${amountUsd % KEYS}`, amountUsd, note: "x".repeat(40), sentAtMs: performance.now() });
      if (round.pauseMs > 0) await Bun.sleep(round.pauseMs);
    }
  }));
  const endMs = performance.now();
  while (unhandled.size > 0 && performance.now() - Math.max(endMs, lastAtMs) < QUIET_MS) await Bun.sleep(5);
  const sorted = Float64Array.from(micros).sort();
  const lost = unhandled.size;
  unhandled.clear();
  return {
    acknowledgedPerSecond: (published - first) / (endMs - startMs) * 1000,
    handledPerSecond: sorted.length / (Math.max(endMs, lastAtMs) - startMs) * 1000,
    p50Micros: sorted[Math.floor(sorted.length * 0.5)] ?? 0,
    p99Micros: sorted[Math.floor(sorted.length * 0.99)] ?? 0,
    lost,
  };
}
