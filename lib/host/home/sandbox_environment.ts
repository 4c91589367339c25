import { join } from "node:path";

/** Holds the level of a worker's sandbox, "bubblewrap" or "landlock". A process outside of a sandbox does not have it. */
export const SANDBOX_VARIABLE = "CELL_SANDBOX";
/** Holds the path of `ownFolder`. */
export const OWN_FOLDER_VARIABLE = "CELL_OWN_FOLDER";
/** Holds "cluster" or "none" in a sandbox that has no network of its own. */
export const NETWORK_VARIABLE = "CELL_SANDBOX_NETWORK";

/** How far this process reaches, as `[cell.capsid] network` says it. The sandbox enforces it; this only picks the way. */
export function ownNetwork(): string {
  return process.env[NETWORK_VARIABLE] ?? "all";
}

/** The socket at which a worker without a network takes the TLS connections that its agent relays from other nodes. */
export function relaySocket(folder: string): string {
  return join(folder, "relay");
}

/** The one folder in `run/` that a sandboxed worker and its children may write. Undefined outside of a sandbox. */
export function ownFolder(): string | undefined {
  return process.env[OWN_FOLDER_VARIABLE];
}
