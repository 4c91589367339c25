import { SECOND } from "../../lib/base/mod.ts";
import { until } from "../harness/mod.ts";
import type { Site } from "./site.ts";

/** A request begins this often, whether or not the last one was answered. */
const PERIOD_MS = 250;
/** A site has recovered when this many requests in a row succeed. */
const RECOVERED_COUNT = 8;

/** The requests of a visitor during one fault. */
export interface Visit {
  readonly count: number;
  readonly failures: readonly string[];
  /** The time in which requests began that then failed. */
  readonly outageSeconds: number;
  /** The longest wait for a good answer. */
  readonly slowestMs: number;
}

/** Reads and writes in turn during `fault`, and afterwards until the site has recovered. */
export async function visitDuring(site: Site, fault: () => Promise<void>): Promise<Visit> {
  const requests: Promise<boolean>[] = [];
  const failures: string[] = [];
  const startMs = performance.now();
  let slowestMs = 0;

  async function request(): Promise<boolean> {
    const atMs = performance.now();
    try {
      await (requests.length % 2 === 0 ? site.write() : site.read());
      slowestMs = Math.max(slowestMs, Math.round(performance.now() - atMs));
      return true;
    } catch (error) {
      failures.push(`after ${((atMs - startMs) / SECOND).toFixed(1)} s: ${error}`);
      return false;
    }
  }

  const timer = setInterval(() => requests.push(request()), PERIOD_MS);
  try {
    await fault();
    const countMin = requests.length + RECOVERED_COUNT;
    await until(
      async () => requests.length >= countMin && (await Promise.all(requests.slice(-RECOVERED_COUNT))).every(Boolean),
      () => `the site to recover: ${failures.at(-1)}`,
    );
  } finally {
    clearInterval(timer);
    await Promise.all(requests);
  }
  return {
    count: requests.length,
    failures,
    outageSeconds: Math.ceil(failures.length * PERIOD_MS / SECOND),
    slowestMs,
  };
}
