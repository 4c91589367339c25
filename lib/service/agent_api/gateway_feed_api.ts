/** The stream from the agent to the gateways of its node: part of `AgentMethods`. */
import type { CatalogInstance, Member } from "./cluster_api.ts";
import type { NameServerReport, PublicZone } from "./delegation_api.ts";
import type { CertificateSet, PublicGateway } from "./domains_api.ts";
import type { HttpSite, PortRoute } from "./sites_api.ts";

/** What a gateway says about itself. Each report replaces the one before it. */
export interface GatewayReport {
  /** The time of sending on the gateway's own clock, which the agent only echoes. */
  sentAtMs: number;
  /** Null for a gateway that is not public, and so gets no certificates. */
  gateway: PublicGateway | null;
  /** The version of the certificates that the gateway serves; empty until it has tried to open its listeners. */
  loaded: string;
  /** Absent unless the gateway has heard of a delegated name. */
  nameServer?: NameServerReport;
}

/** The nodes and services that a gateway shows and calls. */
export interface GatewayCluster {
  members: Member[];
  instances: CatalogInstance[];
  /** The services that are deployed on this node, with `ServiceStatus.state`. */
  services: { name: string; state: string }[];
}

/** The settings of a site that a gateway applies, besides its hosts and paths. */
export interface SiteRules {
  service: string;
  hasPassword: boolean;
  /** The names among `HttpSite.hosts` that redirect to the host `redirectTo`. */
  redirectFrom: string[];
  redirectTo: string;
  errorPage?: Uint8Array;
  /** The written `[cell.http]` as JSON, for `httpSettings`. */
  settings?: string;
}

/** The parts of a gateway's state that have changed, each in full. An empty update shows that the agent is alive. */
export interface GatewayUpdate {
  cluster?: GatewayCluster;
  sites?: HttpSite[];
  rules?: SiteRules[];
  ports?: PortRoute[];
  /** Only for a public gateway; null if no name is delegated. */
  zone?: PublicZone | null;
  /** Only for a public gateway that has not loaded them. */
  certificates?: CertificateSet;
  /** Why the agent cannot read the certificates; empty if it can. */
  certificateError?: string;
  /** The `sentAtMs` of a report. The agent has read the sites and the certificates after that report arrived. */
  answersMs?: number;
}

/** The agent's method for gateways. It carries private keys, so neither sandboxes nor other nodes may call it. */
export interface GatewayFeedApi {
  /** Streams the state of a gateway, and then its changes. Ends with `reports`, or when the agent stops or restarts. */
  feedGateway(reports: AsyncIterable<GatewayReport>): AsyncGenerator<GatewayUpdate, void, void>; // @local
}
