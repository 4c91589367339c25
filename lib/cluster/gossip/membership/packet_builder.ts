import { BroadcastQueue } from "./broadcast_queue.ts";
import type { Effect } from "./membership_effect.ts";
import { BROADCASTS_MAX, RUMOURS_MAX } from "./protocol_limits.ts";
import type { Member } from "./member.ts";
import type { Message } from "./message.ts";
import type { MembershipOptions } from "./membership_options.ts";
import { encodeMessage, PACKET_HEADER_BYTES, PACKET_VERSION } from "./packet.ts";
import { retransmissions } from "./cluster_size_scaling.ts";
import { RING_PACKETS_MAX } from "./ring.ts";
import type { MembershipStats } from "./stats.ts";

/** A member, or the address that a packet came from. */
type Addressee = Pick<Member, "id" | "address"> | string;

/** Collects the effects for the driver, and piggybacks rumours on every outgoing packet. */
export class PacketBuilder {
  /** The rumours about members, by member id. They are sent before `broadcasts`. */
  readonly rumours = new BroadcastQueue(RUMOURS_MAX);
  /** The payloads queued by `Membership.broadcast`. */
  readonly broadcasts = new BroadcastQueue(BROADCASTS_MAX);
  /** The broadcasts that have yet to be sent to the neighbours in the ring, and to a few random members. */
  readonly forNeighbours = new BroadcastQueue(BROADCASTS_MAX);
  #effects: Effect[] = [];

  constructor(
    private readonly options: MembershipOptions,
    private readonly stats: MembershipStats,
    /** Returns the number of live members, including this node. */
    private readonly live: () => number,
  ) {}

  get hasRumours(): boolean {
    return this.rumours.size > 0 || this.broadcasts.size > 0;
  }

  /** The number of times that each rumour is sent, at the current cluster size. */
  get timesMax(): number {
    return retransmissions(this.options.retransmitMultiplier, this.live());
  }

  /** Sends messages in one packet, with as many rumours as fit. */
  send(to: Addressee, ...messages: readonly Message[]): void {
    this.#send(to, messages.map(encodeMessage));
  }

  /** Sends a packet of rumours; false when there are none. */
  gossip(to: Addressee): boolean {
    return this.#send(to, []);
  }

  /** Sends the broadcasts of `forNeighbours` once to each of `neighbours`. */
  tellNeighbours(neighbours: readonly Member[]): void {
    for (let packets = 0; packets < RING_PACKETS_MAX && this.forNeighbours.size > 0; packets++) {
      const parts: Uint8Array[] = [];
      const byteCount = this.forNeighbours.take(this.options.packetBytesMax - PACKET_HEADER_BYTES, 1, parts);
      for (const neighbour of neighbours) this.#emit(neighbour, parts, PACKET_HEADER_BYTES + byteCount);
    }
  }

  push(effect: Effect): void {
    this.#effects.push(effect);
  }

  /** Returns and clears the collected effects. */
  take(): Effect[] {
    const effects = this.#effects;
    if (effects.length > 0) this.#effects = [];
    return effects;
  }

  #send(to: Addressee, parts: Uint8Array[]): boolean {
    let byteCount = parts.reduce((sum, { length }) => sum + length, PACKET_HEADER_BYTES);
    if (this.hasRumours) {
      const { timesMax } = this;
      for (const queue of [this.rumours, this.broadcasts]) {
        byteCount += queue.take(this.options.packetBytesMax - byteCount, timesMax, parts);
      }
    }
    if (parts.length > 0) this.#emit(to, parts, byteCount);
    return parts.length > 0;
  }

  #emit(to: Addressee, parts: readonly Uint8Array[], byteCount: number): void {
    const packet = new Uint8Array(byteCount);
    packet[0] = PACKET_VERSION;
    let offset = PACKET_HEADER_BYTES;
    for (const part of parts) {
      packet.set(part, offset);
      offset += part.length;
    }
    this.stats.packetsOut++;
    this.stats.bytesOut += byteCount;
    const { id, address } = typeof to === "string" ? { id: undefined, address: to } : to;
    this.push({ kind: "send", to: address, member: id, packet });
  }
}
