import { readJson, writeJson } from "../../host/home/mod.ts";
import type { Binary } from "../core/mod.ts";
import type { MultihomedDht } from "../network/mod.ts";

/** By host: the receivers, each with the time of the wall clock at which its allowance is whole again. */
type Document = Record<string, [receiver: Binary, restedAtMs: number][]>;

/**
 * Restores the rate limiter of the last command's node. Receivers count by address, so a loop of commands that each began with a
 * full burst would get the machine banned.
 */
export function restoreQueryRate(path: string, { sockets }: MultihomedDht): void {
  // The first command has no file, and a damaged one would count for seconds only.
  readJson(path, (saved: Document) => {
    for (const { host, node } of sockets) {
      for (const [receiver, atMs] of saved[host] ?? []) {
        if (atMs > Date.now()) node.rateLimiter.owe(receiver, atMs - Date.now(), performance.now());
      }
    }
  });
}

/** For `restoreQueryRate`. Never throws. */
export function saveQueryRate(path: string, { sockets }: MultihomedDht): void {
  const saved: Document = {};
  for (const { host, node } of sockets) {
    const debts = node.rateLimiter.debts(performance.now());
    if (debts.length > 0) saved[host] = debts.map(([receiver, ms]) => [receiver, Date.now() + ms]);
  }
  try {
    if (Object.keys(saved).length > 0) writeJson(path, saved);
  } catch {
    // The command has done its work.
  }
}
