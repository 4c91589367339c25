import { KIB } from "../../base/mod.ts";

/** Longer datagrams are not delivered. No path of the internet carries them whole. */
export const DATAGRAM_BYTES_MAX = 4 * KIB;

/** What receives. */
export type UdpKind = "runtime" | "uring";

/** Where a socket listens, and who hears it. */
export interface DatagramOptions {
  readonly host: string;
  /** 0 lets the kernel choose. */
  readonly port: number;
  /** Whether a socket at "::" leaves IPv4 to another one. @default false */
  readonly isIpv6Only?: boolean;
  /**
   * The address that others are told. If this machine has it, datagrams to the internet leave from it, unless they answer one that
   * came to another address. @default the kernel's choice
   */
  readonly publicHost?: string | undefined;
  /** @default $CELL_UDP, else "runtime" */
  readonly kind?: UdpKind;
  /** Fewer datagrams in one go are no flood, however long they take: the process may have had no processor. @default 8 */
  readonly floodMin?: number;
  /** The bytes are the receiver's to keep. */
  onDatagram(datagram: Uint8Array, port: number, host: string): void;
}

/** A UDP socket. Hosts are IP addresses. */
export interface DatagramSocket {
  readonly kind: UdpKind;
  readonly port: number;
  /** Sends at the end of this turn of the event loop. The caller leaves the bytes as they are. */
  send(datagram: Uint8Array, port: number, host: string): void;
  /** Sends at once, for a caller that times the answer. Returns whether the kernel has taken it. */
  sendNow(datagram: Uint8Array, port: number, host: string): boolean;
  /** Lets the process end although the socket is open. A ring cannot: close it. */
  unref(): void;
  /** Sends what waits, and frees the port. */
  close(): void;
}

/** A datagram and its receiver. */
export interface Addressed {
  readonly datagram: Uint8Array;
  readonly port: number;
  readonly host: string;
}

/** What an implementation provides; `SendBatch` makes a `DatagramSocket` of it. */
export interface BoundSocket extends Omit<DatagramSocket, "send"> {
  /** Undefined where the platform cannot join datagrams. */
  readonly fd: number | undefined;
  /** Sends several in one system call, until one fails. Returns how many have left. @default none have */
  sendMany?(all: readonly Addressed[]): number;
}
