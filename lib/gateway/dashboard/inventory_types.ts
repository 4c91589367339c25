/** The types of the page's figures that change slowly. Times are epoch milliseconds. */
import type { Level } from "./level.ts";

/** A state in a few words. */
export interface Verdict {
  level: Level;
  text: string;
  detail?: string | undefined;
}

/** A service with `[cell.http]`. */
export interface SiteRow {
  service: string;
  /** Each published host with its path. */
  addresses: { address: string; certificate: Verdict }[];
  /** The answers of all gateways in each step of the graphs, newest first, and the 5xx among them. */
  requests: number[];
  errors: number[];
}

/** A service with `[cell.data]`. */
export interface DataRow {
  service: string;
  summary: Verdict;
  copies: Verdict[];
  backup: Verdict;
}

/** The memory or a disk of a node. */
export interface GaugeRow {
  node: string;
  title: string;
  level: Level;
  bytes: number;
  freeBytes: number;
}

/** An entry of `cell history`. */
export interface TimelineRow {
  time: number;
  kind: string;
  service: string | null;
  node: string | null;
  text: string;
}

/** The sites, data, machines and history that one viewer may see. */
export interface Inventory {
  sites: SiteRow[];
  /** The nodes whose gateway's requests are missing from `sites`. */
  uncounted: string[];
  data: DataRow[];
  gauges: GaugeRow[];
  /** Newest first. */
  timeline: TimelineRow[];
  /** The nodes whose entries are missing from `timeline`. */
  unasked: string[];
}
