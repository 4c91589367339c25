import { machine } from "node:os";
import { TOOLS } from "../tools.ts";

/** The variables of all programs. */
export const ENV = {
  PATH: "/usr/bin:/bin",
  LD_LIBRARY_PATH: `${TOOLS.debian}/usr/lib/${machine()}-linux-gnu`,
} as const;

/** A database server that keeps a ledger in its working folder. */
export interface Database {
  /** A shell script that fills an empty folder. */
  setUp?(): string;
  command(port: number): string[];
  /** A signal that the server handles, and survives. */
  readonly signal: NodeJS.Signals;
  /** Whether its answers wait for all writes. Otherwise they are treated as with `trust_fsync`. */
  readonly isGated?: boolean;
  /** Set if its writes are not intercepted, so that changed files are read whole. It needs `isGated`. */
  readonly isUnfiltered?: true;
  /** Throws until the server has recovered. */
  connect(port: number): Promise<Ledger>;
}

/** A client of a `Database`. Calls may be concurrent. */
export interface Ledger {
  /** Stores an id and adds 1 to the sum, in one transaction. */
  add(id: number): Promise<unknown>;
  /** Checkpoints, rebuilds and the like. */
  readonly chores: readonly (() => Promise<unknown>)[];
  /** Runs the program's own checker, and throws if that finds damage. */
  read(folder: string): Promise<{ ids: number[]; sum: number }>;
  close?(): unknown;
}
