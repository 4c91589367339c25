/** The addresses at which a router accepts port-mapping requests. */
export interface Gateway {
  readonly host: string;
  /** The UDP port for PCP and NAT-PMP. */
  readonly port: number;
  /** Where UPnP's search is sent: the multicast group. */
  readonly search: { readonly host: string; readonly port: number };
}

/** A request to forward an external port to a port of this machine. */
export interface LeaseRequest {
  readonly transport: "udp" | "tcp";
  readonly port: number;
  /** The external port to ask the router for. Once the router has granted a port, later requests name that one. */
  readonly outsidePort: number;
  /** The requested lifetime of the mapping; 0 releases it. */
  readonly lifetimeSecs: number;
  /** 12 random bytes. PCP changes a mapping only for the client that has made it. */
  readonly nonce: Uint8Array;
}

/** A port mapping that a router has granted: the external host and port, and the lifetime. */
export interface Lease {
  readonly host: string;
  readonly port: number;
  readonly lifetimeSecs: number;
}

/** Requests a port mapping with one protocol. Resolves to undefined if the router does not support it or refuses. */
export type LeaseProtocol = (gateway: Gateway, request: LeaseRequest) => Promise<Lease | undefined>;
