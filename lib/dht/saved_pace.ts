import { readFileSync } from "node:fs";
import { replaceFile } from "../host/sys/mod.ts";
import type { Binary } from "./core/mod.ts";
import type { DhtNetwork } from "./dht_network.ts";

/** By host: the receivers, each with the time of the wall clock at which its allowance is whole again. */
type Document = Record<string, [receiver: Binary, restedAtMs: number][]>;

/**
 * Goes on at the pace of the last command's node. Receivers count by address, so a loop of commands that each began with a
 * full burst would get the machine banned.
 */
export function resumePace(path: string, { sockets }: DhtNetwork): void {
  try {
    const saved = JSON.parse(readFileSync(path, "utf8")) as Document;
    for (const { host, node } of sockets) {
      for (const [receiver, atMs] of saved[host] ?? []) {
        if (atMs > Date.now()) node.pace.owe(receiver, atMs - Date.now(), performance.now());
      }
    }
  } catch {
    // The first command has no file, and a damaged one would count for seconds only.
  }
}

/** For `resumePace`. Never throws. */
export function savePace(path: string, { sockets }: DhtNetwork): void {
  const saved: Document = {};
  for (const { host, node } of sockets) {
    const debts = node.pace.debts(performance.now());
    if (debts.length > 0) saved[host] = debts.map(([receiver, ms]) => [receiver, Date.now() + ms]);
  }
  try {
    if (Object.keys(saved).length > 0) replaceFile(path, JSON.stringify(saved));
  } catch {
    // The command has done its work.
  }
}
