/** The sandboxes of this node's instances: part of `AgentMethods`. */

/** A limit of an instance. */
export interface InstanceLimit {
  value: number;
  /** The kernel keeps it by a control group, or the agent by looking, or this machine cannot keep it. */
  keeper: "cgroup" | "agent" | "nobody";
}

/** The sandbox that a running instance has got. */
export interface InstanceSandbox {
  /** SERVICE@NUMBER */
  instance: string;
  level: "bubblewrap" | "landlock" | "none";
  /** It sees only its own files, or the machine's. */
  view: "own" | "machine";
  network: "all" | "cluster" | "none";
  /** Null where the service sets no limit. */
  memoryBytes: InstanceLimit | null;
  /** Of one core. */
  cpuShare: InstanceLimit | null;
  processes: InstanceLimit | null;
  /** One sentence for each protection or limit that this machine does not give it. */
  gaps: string[];
}

/** The methods of the service `nucleus` that describe sandboxes. */
export interface SandboxApi {
  /** The sandbox of each running instance. Roles, and workers that an older version has started, have none. */
  sandboxes(): Promise<InstanceSandbox[]>; // @remote @idempotent
  /** Whether a service is installed on the node with this id, or sees only its own files there. The store asks this. */
  isUntrusted(service: string, node: string): Promise<boolean>; // @local @idempotent
}
