import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { readJson, writeJson } from "../host/home/mod.ts";

const FORMAT = 1;

/** This node's knowledge of another node, from the newest bundle of that node. */
export interface PeerSummary {
  /** The number of this node's last bundle for the peer. */
  readonly sent: number;
  /** The number of that newest bundle; 0 before the first. */
  readonly received: number;
  readonly reaches: readonly string[];
  readonly records: readonly number[];
  readonly artifacts: readonly string[];
  /** The versions of the declarations of handlers. */
  readonly handlers: readonly { readonly node: string; readonly version: number }[];
  /** The peer's certificate and its request for a new one, in base64; empty before the first bundle. */
  readonly certificate: string;
  readonly renewalRequest: string;
}

const NOTHING: PeerSummary = {
  ...{ sent: 0, received: 0, reaches: [], records: [], artifacts: [], handlers: [] },
  ...{ certificate: "", renewalRequest: "" },
};

/** Reads the summary of a node. Without the file, or with a damaged one, the next bundle only repeats more. */
export function readSummary(folder: string, node: string): PeerSummary {
  const read = ({ format, ...summary }: PeerSummary & { format: unknown }): PeerSummary =>
    format === FORMAT ? { ...NOTHING, ...summary } : NOTHING;
  return readJson(join(folder, `${node}.json`), read) ?? NOTHING;
}

/** Changes some fields of a node's summary on disk. */
export function updateSummary(folder: string, node: string, changes: Partial<PeerSummary>): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeJson(join(folder, `${node}.json`), { format: FORMAT, ...readSummary(folder, node), ...changes });
}
