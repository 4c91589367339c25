/**
 * The address from which the visitors of a public TCP port reach a program.
 *
 * A route makes it local, but no device has it. So it matches no rule for loopback or for private networks, and neither
 * `samehost` nor `samenet` of PostgreSQL, which compare with the devices' addresses.
 *
 * Turned down: the machine's own address, which needs no privilege but matches all of these except the first. A network
 * namespace for the program, which would lose the machine's loopback and its clients in the local network.
 */
import { succeeds } from "../../../base/mod.ts";
import { errnoOf } from "../ffi/errno.ts";
import { addLocalRoute } from "./redirects.ts";

/** It is reserved for documentation (RFC 5737), so its route hides no host. */
export const VISITOR_ADDRESS = "203.0.113.254";

/** The command with which root does what `addVisitorRoute` does. */
export const VISITOR_ROUTE_COMMAND: string = `ip route replace local ${VISITOR_ADDRESS} dev lo`;

/** Lets this network namespace connect from `VISITOR_ADDRESS`. Throws without CAP_NET_ADMIN. */
export function addVisitorRoute(): void {
  try {
    addLocalRoute(VISITOR_ADDRESS, 32, "127.0.0.1");
  } catch (error) {
    if (errnoOf(error) !== "EEXIST") throw error;
  }
}

/** Whether this process can connect from `VISITOR_ADDRESS`. */
export function hasVisitorAddress(): boolean {
  return succeeds(() => Bun.listen({ hostname: VISITOR_ADDRESS, port: 0, socket: { data() {} } }).stop());
}
