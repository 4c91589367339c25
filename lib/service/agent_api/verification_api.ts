/** The agent's methods with which a deploy verifies its result: part of `AgentMethods`. All texts may hold any character. */

import type { Finding } from "./findings_api.ts";

/** The recent crashes of an instance, or of one of its sidecars. */
export interface CrashReport {
  instance: string;
  sidecar?: string;
  /** The number of crashes in the time that was asked for. It may be 0 while `isRepeating`. */
  count: number;
  /** The reason of the last crash. */
  reason: string;
  /** The last lines that the crashed process printed. Empty for a sidecar. */
  lines: string[];
  /** Whether it ends soon after each start. */
  isRepeating: boolean;
  /** Whether the next seconds will show if it crashes again. */
  isUndecided: boolean;
}

/** One service on one node. */
export interface ServiceReport {
  service: string;
  crashes: CrashReport[];
  /** The uptime of the youngest instance that is up; null if none is. */
  upMs: number | null;
  /** The findings about files that the next start discards. */
  findings: Finding[];
  /** The port at which an image listens. */
  port?: number;
}

/** An address of a site, and the listener of the gateway that serves it. */
export interface SiteVisit {
  service: string;
  /** One of the site's hosts, or SERVICE.localhost. */
  host: string;
  path: string;
  /** "private" is the gateway's own HTTP port. The others are the public ports. */
  listener: "private" | "http" | "https";
}

/** The head of a site's response. */
export interface SiteAnswer {
  status: number;
  location?: string;
}

/** The methods of the service `nucleus` that a deploy calls at its end. */
export interface VerificationApi {
  /** Reports on those of `services` that this node has, with the crashes of their present releases in the last `withinMs`. */
  look(services: string[], withinMs: number): Promise<ServiceReport[]>; // @remote @idempotent
  /**
   * Sends one GET request to this node's gateway, without DNS. Throws FAILED_PRECONDITION for an address that no site
   * has or a closed listener, and DEADLINE_EXCEEDED if the site does not answer.
   */
  visitSite(visit: SiteVisit): Promise<SiteAnswer>; // @remote
}
