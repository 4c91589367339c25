import { KIB } from "../../base/mod.ts";

/**
 * The maximum size of a received datagram; longer ones are dropped. No internet path carries them without
 * fragmentation.
 */
export const DATAGRAM_BYTES_MAX = 4 * KIB;

/** The implementation that receives datagrams: the runtime's socket or io_uring. */
export type UdpKind = "runtime" | "uring";

/** The options of a `DatagramSocket`. */
export interface DatagramOptions {
  readonly host: string;
  /** The port to bind; 0 lets the kernel choose. */
  readonly port: number;
  /** Whether a socket at "::" leaves IPv4 to another one. @default false */
  readonly isIpv6Only?: boolean;
  /**
   * This node's advertised address. If the machine has it, it is the source of datagrams to the internet, except
   * replies to datagrams that arrived at another address. @default the kernel's choice
   */
  readonly publicHost?: string | undefined;
  /** The implementation to use. @default $CELL_UDP, else "runtime" */
  readonly kind?: UdpKind;
  /** Receives each datagram. The callback may keep the bytes. */
  onDatagram(datagram: Uint8Array, port: number, host: string): void;
}

/** A UDP socket. Hosts are IP addresses. */
export interface DatagramSocket {
  readonly kind: UdpKind;
  readonly port: number;
  /** Sends a datagram at the end of this event-loop tick. The caller must not modify the bytes. */
  send(datagram: Uint8Array, port: number, host: string): void;
  /** Sends at once, for a caller that times the answer. Returns whether the kernel has taken it. */
  sendNow(datagram: Uint8Array, port: number, host: string): boolean;
  /** Lets the process exit although the socket is open. This has no effect with io_uring: close the socket instead. */
  unref(): void;
  /** Sends the queued datagrams and closes the socket. */
  close(): void;
}

/** A datagram and its destination. */
export interface Addressed {
  readonly datagram: Uint8Array;
  readonly port: number;
  readonly host: string;
}

/** The interface of a socket implementation. `SendBatch` wraps it into a `DatagramSocket`. */
export interface BoundSocket extends Omit<DatagramSocket, "send"> {
  /** The socket's descriptor; undefined if the platform has no UDP segmentation offload. */
  readonly fd: number | undefined;
  /**
   * Sends several datagrams in one system call, until one fails. Returns the number sent. @default each is sent
   * separately
   */
  sendMany?(all: readonly Addressed[]): number;
}
