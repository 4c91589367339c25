import { systemCall } from "../ffi/system_call.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import { CAPABILITIES, changeCapabilities } from "./drop_privileges.ts";

const BIT = 1 << CAPABILITIES.net_bind_service;
const INHERITABLE_AT = 2;
const PR_CAP_AMBIENT = 47;
const PR_CAP_AMBIENT_RAISE = 2;

let isWithheld = false;

/**
 * Stops the programs that this thread starts from inheriting an ambient CAP_NET_BIND_SERVICE, the right to bind ports
 * below 1024. This process keeps the right.
 *
 * A service that inherited it would get a weaker sandbox, because bubblewrap refuses to run with a capability. Does
 * nothing if the capability is not ambient, or if `CELL_LOW_PORTS` is "all".
 */
export function withholdLowPorts(): void {
  if (process.env["CELL_LOW_PORTS"] === "all" || !passesOnLowPorts()) return;
  setInherited(false);
  isWithheld = true;
}

/** Whether the programs that this process starts inherit the right to bind ports below 1024. */
export function passesOnLowPorts(): boolean {
  const [, ambient = "0"] = /^CapAmb:\s+\w*(\w{4})$/m.exec(textIfReadable("/proc/self/status") ?? "") ?? [];
  return (parseInt(ambient, 16) & BIT) !== 0;
}

/** Passes the withheld capability on to the programs that `start` starts or executes before it returns. */
export function withLowPorts<T>(start: () => T): T {
  if (!isWithheld) return start();
  setInherited(true);
  try {
    return start();
  } finally {
    setInherited(false);
  }
}

/**
 * Sets whether executed programs inherit CAP_NET_BIND_SERVICE. Removing it from the inheritable set also removes it
 * from the ambient set (capabilities(7)).
 */
function setInherited(isInherited: boolean): void {
  changeCapabilities((bits, index) => index !== INHERITABLE_AT ? bits : isInherited ? bits | BIT : bits & ~BIT);
  if (!isInherited) return;
  systemCall("passing on a capability", "prctl", PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAPABILITIES.net_bind_service);
}
