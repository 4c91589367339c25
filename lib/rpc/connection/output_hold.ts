import type { Link } from "../../net/mod.ts";

/**
 * Delays the outgoing messages of a service with replicated data (`[cell.data]`) until its file writes have reached the
 * replicas. `lib/data/gate` implements it.
 */
export interface OutputHold {
  /** The link to use instead of `link`, which must not have been started. */
  wrap(link: Link, side: "server" | "client"): Link;
  /** Resolves when all of the service's file writes so far are replicated. Throws UNAVAILABLE. */
  durable(): Promise<void>;
  /** Like `durable`, but returns undefined if only the database at `path` has writes that the replicas may lack. */
  durableBesides?(path: string): Promise<void> | undefined;
}

let hold: OutputHold | undefined;

/** Returns the `OutputHold`; undefined unless this thread belongs to a deployed service with `[cell.data]`. */
export function outputHold(): OutputHold | undefined {
  return hold;
}

/** Installs the `OutputHold` for all connections that servers accept, or service clients open, from now on. */
export function setOutputHold(value: OutputHold): void {
  hold = value;
}
