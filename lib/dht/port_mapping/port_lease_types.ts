/** Where a router is asked. */
export interface Gateway {
  readonly host: string;
  /** Of PCP and NAT-PMP. */
  readonly port: number;
  /** Where UPnP's search is sent: the multicast group. */
  readonly search: { readonly host: string; readonly port: number };
}

/** A port of this machine that shall be reached from outside. */
export interface LeaseRequest {
  readonly transport: "udp" | "tcp";
  readonly port: number;
  /** The port outside: the requested one at first, then the one that was granted. */
  readonly outsidePort: number;
  /** 0 gives the port back. */
  readonly lifetimeSecs: number;
  /** 12 random bytes. PCP changes a mapping only for the client that has made it. */
  readonly nonce: Uint8Array;
}

/** What a router has granted. */
export interface Lease {
  readonly host: string;
  readonly port: number;
  readonly lifetimeSecs: number;
}

/** One protocol. Resolves to undefined if the router does not speak it, or refuses. */
export type LeaseProtocol = (gateway: Gateway, request: LeaseRequest) => Promise<Lease | undefined>;
