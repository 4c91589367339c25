/** The agent's methods about programs and their hosts: part of `AgentMethods`. */

/** A service with `[cell.http]`. While two of its releases differ in `path` or `methods`, it has one entry for each. */
export interface HttpSite {
  service: string;
  /** The hosts at which `path` belongs to this service. One may begin with "*.". */
  hosts: string[];
  path: string;
  /** The path below which the typed methods answer. */
  methods: string | null;
}

/** Gateways ask for the sites every second, so the agent answers from memory. */
export interface SitesApi {
  /** Those of the whole cluster, by name: also the sleeping and stopped ones, and those of nodes that are away. */
  sites(): Promise<HttpSite[]>; // @remote @idempotent
  /**
   * Why this machine does not meet the conditions of a package, in words that follow the node's name; null if it does. A program
   * may also be on the `PATH` that `service` has here.
   */
  unfitFor(conditions: string[], service?: string): Promise<string | null>; // @remote @idempotent
}
