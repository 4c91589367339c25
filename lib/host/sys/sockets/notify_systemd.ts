import { sendUnixDatagram } from "./descriptor_passing.ts";

/**
 * Sends an assignment of sd_notify(3) to systemd. Does nothing outside a unit with `NotifyAccess`, and throws if sending
 * fails. `NOTIFY_SOCKET` stays in the environment, because the next binary needs it after an `exec`.
 */
export function notifySystemd(assignment: string): void {
  const path = process.env["NOTIFY_SOCKET"];
  if (path) sendUnixDatagram(path, Buffer.from(assignment));
}
