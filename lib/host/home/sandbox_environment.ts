import { join } from "node:path";

/**
 * The environment variable with a worker's sandbox level, "bubblewrap" or "landlock". It is unset outside a sandbox.
 */
export const SANDBOX_VARIABLE = "CELL_SANDBOX";
/** The environment variable with the path that `ownFolder` returns. */
export const OWN_FOLDER_VARIABLE = "CELL_OWN_FOLDER";
/** The environment variable that is "cluster" or "none" in a sandbox without direct network access. */
export const NETWORK_VARIABLE = "CELL_SANDBOX_NETWORK";

/**
 * Returns this process's network access, the value of `[cell.capsid] network`. The sandbox enforces it; callers use it
 * only to choose a route.
 */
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
