import { succeeds } from "../../base/mod.ts";
import { readJson, writeJson } from "../../host/home/mod.ts";
import type { Binary } from "../core/mod.ts";
import type { MultihomedDht } from "../network/mod.ts";

/**
 * The saved rate limiters by host: each receiver, with the wall-clock time at which its burst allowance is fully
 * restored.
 */
type Document = Record<string, [receiver: Binary, restedAtMs: number][]>;

/**
 * Restores the rate limiter of the last command's node. Receivers count by address, so a loop of commands that each began with a
 * full burst would get the machine banned.
 */
export function restoreQueryRate(path: string, { sockets }: MultihomedDht): void {
  // Ignore a missing or damaged file: its content matters for only a few seconds.
  readJson(path, (saved: Document) => {
    for (const { host, node } of sockets) {
      for (const [receiver, atMs] of saved[host] ?? []) {
        if (atMs > Date.now()) node.rateLimiter.owe(receiver, atMs - Date.now(), performance.now());
      }
    }
  });
}

/** Saves the rate limiters for `restoreQueryRate`. Never throws. */
export function saveQueryRate(path: string, { sockets }: MultihomedDht): void {
  const saved: Document = {};
  for (const { host, node } of sockets) {
    const debts = node.rateLimiter.debts(performance.now());
    if (debts.length > 0) saved[host] = debts.map(([receiver, ms]) => [receiver, Date.now() + ms]);
  }
  // Ignore a failure: the command itself has succeeded.
  if (Object.keys(saved).length > 0) succeeds(() => writeJson(path, saved));
}
