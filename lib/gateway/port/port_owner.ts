/**
 * Remembers who had a port of `[cell.ports]` when the gateway first asked for it. Another program's port is free at boot
 * and in each restart of that program. A gateway that took the ssh server's port then would lock the operator out.
 */
import { mkdirSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { portOwnerFile } from "../../host/home/mod.ts";
import { replaceFile, tcpListeners, textIfReadable } from "../../host/sys/mod.ts";

/** Whether the gateway has to leave a port alone, even while it is free. */
export function isOthersPort(port: number): boolean {
  return textIfReadable(portOwnerFile(port)) === "other";
}

/**
 * Records the first owner of a port, after an attempt to open it. A port that a gateway has had stays Cell's, because its
 * listener may be that gateway. Throws like `replaceFile`.
 */
export function recordOwner(port: number, isOpened: boolean): void {
  const path = portOwnerFile(port);
  if (textIfReadable(path) === "cell" || !(isOpened || hasListener(port))) return;
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  replaceFile(path, isOpened ? "cell" : "other");
}

/** Makes the next attempt to open a port count as the first. */
export function forgetOwner(port: number): void {
  rmSync(portOwnerFile(port), { force: true });
}

/** See `SitesApi.retryPort`. */
export function retryPort(port: number): boolean {
  if (!isOthersPort(port) || hasListener(port)) return false;
  forgetOwner(port);
  return true;
}

/** Asks the kernel of Linux, because the error of listening does not tell: below port 1024, EACCES hides EADDRINUSE. */
function hasListener(port: number): boolean {
  return tcpListeners().some((listener) => listener.port === port);
}
