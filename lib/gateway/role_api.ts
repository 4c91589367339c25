/** The gateway of a node: HTTP for browsers and scripts, and the catalogue for existing tools. */

import type { Finding, SiteRequests } from "../service/agent_api/mod.ts";

/** Where the gateway listens, each as HOST:PORT. Null for a listener that is off, or whose port is taken. */
export interface Status {
  http: string | null;
  consul: string | null;
  dns: string | null;
  /** Whether the internal names of sites, such as NAME.localhost, need a token at `http`. */
  sitesNeedToken?: boolean;
  /**
   * Warnings about listeners that could not be opened or that other machines reach without TLS, and about a proxy that
   * forwards requests without a token.
   */
  warnings: string[];
}

/** The listeners of this gateway. */
export declare function status(): Promise<Status>;

/** The gateway's findings, for `cell health`: a closed listener, or a proxy without tokens. */
export declare function findings(): Promise<Finding[]>;

/** The requests of the last hour, for the dashboards of other nodes. Only this node's agent and commands may ask. */
export declare function recentRequests(): Promise<SiteRequests[]>;
