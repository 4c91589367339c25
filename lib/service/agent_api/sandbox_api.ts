/** The sandboxes of this node's instances: part of `AgentMethods`. */

/** A resource limit of an instance. */
export interface InstanceLimit {
  value: number;
  /** What enforces the limit: a cgroup, polling by the agent, or nothing on this machine. */
  keeper: "cgroup" | "agent" | "nobody";
}

/** The sandbox that a running instance has got. */
export interface InstanceSandbox {
  /** The instance, as SERVICE@NUMBER. */
  instance: string;
  level: "bubblewrap" | "landlock" | "none";
  /** Whether the instance sees only its own files, or the whole machine's. */
  view: "own" | "machine";
  network: "all" | "cluster" | "none";
  /** The memory limit; null if the service sets none. */
  memoryBytes: InstanceLimit | null;
  /** The CPU limit, as a fraction of one core. */
  cpuShare: InstanceLimit | null;
  processes: InstanceLimit | null;
  /** One sentence for each protection or limit that this machine does not enforce for the instance. */
  gaps: string[];
}

/** The methods of the service `nucleus` that describe sandboxes. */
export interface SandboxApi {
  /** The sandbox of each running instance. Roles have none. */
  sandboxes(): Promise<InstanceSandbox[]>; // @remote @idempotent
  /**
   * Whether a service on the node with this id was installed from a registry or sees only its own files. The store
   * calls this.
   */
  isUntrusted(service: string, node: string): Promise<boolean>; // @local @idempotent
}
