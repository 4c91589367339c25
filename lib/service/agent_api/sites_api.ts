/** The agent's methods about programs and their hosts: part of `AgentMethods`. */

/** A service with `[cell.http]`. While two of its releases differ in `path` or `methods`, it has one entry for each. */
export interface HttpSite {
  service: string;
  /** The hosts at which `path` belongs to this service. One may begin with "*.". */
  hosts: string[];
  path: string;
  /** The URL path under which the service's RPC methods can be called over HTTP. */
  methods: string | null;
  /** `[cell.http] allow_from`, if the site is private. */
  allowFrom?: string[];
}

/** A TCP port of the public nodes, and the service that owns it. */
export interface PortRoute {
  port: number;
  service: string;
}

/** An installed Python or Node. */
export interface Interpreter {
  program: string;
  /** Such as "3.11" for Python, and "22.1.0" for Node. */
  version: string;
  /** Node's NODE_MODULE_VERSION. */
  abi?: string;
  /** A program of the machine that only this version has, such as "python3.11". */
  versionedName?: string;
}

/** The facts about a machine that native code depends on. */
export interface Machine {
  /** Such as "linux-arm64-glibc". */
  platform: string;
  /** The version of glibc, such as "2.36". */
  glibc?: string;
  interpreters: Interpreter[];
}

/** The agent's methods about sites. The feed of a gateway reads them every second, so the agent answers from memory. */
export interface SitesApi {
  /**
   * Lists the sites of the whole cluster by name, including sleeping and stopped ones, and those of unreachable nodes.
   */
  sites(): Promise<HttpSite[]>; // @remote @idempotent
  /** Lists the ports of `[cell.ports]` in the whole cluster, as far as this node knows them, in ascending order. */
  publicPorts(): Promise<PortRoute[]>; // @remote @idempotent
  /** Lets this node's gateway take a port that another program had. Returns false unless it is such a port, and free now. */
  retryPort(port: number): Promise<boolean>; // @remote
  /**
   * Returns why this machine does not meet a package's requirements, as a phrase that follows the node's name; null if
   * it does. A required program is also searched on the `PATH` that `service` has here.
   */
  unfitFor(conditions: string[], service?: string): Promise<string | null>; // @remote @idempotent
  /** Describes this machine, with those of the `interpreters` that it has, such as "python3" and "node". */
  machine(interpreters: string[]): Promise<Machine>; // @remote @idempotent
}
