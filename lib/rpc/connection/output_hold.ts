import type { Link } from "../../net/mod.ts";

/** Holds back the output of a service with `[cell.data]` until its writes are copied. `lib/data/gate` implements it. */
export interface OutputHold {
  /** The link to use instead of `link`, which must not have been started. */
  wrap(link: Link, side: "server" | "client"): Link;
  /** Resolves when all writes so far are on the copies. Throws UNAVAILABLE. */
  durable(): Promise<void>;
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
