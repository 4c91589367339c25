/**
 * Relays: an author's reachable hosts and seeds carry the connections of those that nobody can dial.
 *
 * **A machine asks relays to dial it back** (`relay_guest.ts`). Where that fails, it stays connected as a guest. Callers
 * find the relays with guests in the DHT, and dial `HOST:PORT/GUEST` (`lib/service/open_port`). The relay (`relay.ts`) joins
 * the caller's stream with one that the guest opens, and the guest passes the bytes to its own port.
 *
 * **A relay is not trusted.** TLS runs from the caller to the guest, whose key the caller pins. A guest gets a random
 * name that nobody can take from it. A relay connects only to the address of the machine that asks, so it is no proxy.
 *
 * **Anyone may be a guest**, because a new lender has no vouch, and a new relay no history. A guest that proves a vouched
 * key takes the seat of one that does not (`seats.ts`).
 *
 * **Turned down.** A port for each guest, as in TURN, because the relay's own router and firewall open one port. Hole
 * punching, because it fails for TCP at many routers, which leaves the relay anyway.
 */
export { Relay, type Relaying } from "./relay.ts";
export { type OwnPort, RelayGuest } from "./relay_guest.ts";
export { ADDRESS_GUESTS_MAX } from "./seats.ts";
