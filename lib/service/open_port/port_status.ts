import { openPortFile, readJson } from "../../host/home/mod.ts";

/** Whether strangers get to this machine. */
export interface Reach {
  /** "direct" needs a peer that has got through. With "untested", none has tried, and no obstacle is known. */
  readonly state: "direct" | "relayed" | "untested" | "blocked";
  /** The evidence, or the obstacle and its remedy. */
  readonly text: string;
}

/** What the process of this machine's port tells the agent and the commands. */
export interface PortStatus {
  /** HOST:PORT for the processes of this machine. A router need not loop its public address back. */
  readonly address: string;
  /** The offers, as `ed25519:KEY/SERVICE`. */
  readonly names: readonly string[];
  /** The authors for whose hosts this machine relays, or did a moment ago. */
  readonly guestsOf: readonly string[];
  /** By author. An entry appears after the first search for relays. */
  readonly reach: { readonly [authority: string]: Reach };
}

/** Returns undefined while the port is closed. */
export function readPortStatus(): PortStatus | undefined {
  return readJson(openPortFile(), (status: PortStatus) => status);
}
