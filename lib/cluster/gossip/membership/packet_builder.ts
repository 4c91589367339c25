import { BroadcastQueue } from "./broadcast_queue.ts";
import type { Effect } from "./membership_effect.ts";
import { BROADCASTS_MAX, RUMOURS_MAX } from "./protocol_limits.ts";
import type { Member } from "./member.ts";
import type { Message } from "./message.ts";
import type { MembershipOptions } from "./membership_options.ts";
import { encodeMessage, PACKET_HEADER_BYTES, PACKET_VERSION } from "./packet.ts";
import { retransmissions } from "./cluster_size_scaling.ts";
import type { MembershipStats } from "./stats.ts";

/** A member, or the address that a packet came from. */
type Addressee = Pick<Member, "id" | "address"> | string;

/** Collects what is to be done, and fills every packet that goes out anyway with rumours. */
export class PacketBuilder {
  /** About members, by their ids; they go first. */
  readonly rumours = new BroadcastQueue(RUMOURS_MAX);
  /** Of the user. */
  readonly broadcasts = new BroadcastQueue(BROADCASTS_MAX);
  #effects: Effect[] = [];

  constructor(
    private readonly options: MembershipOptions,
    private readonly stats: MembershipStats,
    /** How many members are live, with this node. */
    private readonly live: () => number,
  ) {}

  get hasRumours(): boolean {
    return this.rumours.size > 0 || this.broadcasts.size > 0;
  }

  /** How often each rumour is told at the moment. */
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

  push(effect: Effect): void {
    this.#effects.push(effect);
  }

  /** What there is to do so far, which is the caller's then. */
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
    if (parts.length === 0) return false;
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
    return true;
  }
}
