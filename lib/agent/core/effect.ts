/** Identifies an instance of a service. `number` counts from 1 and is kept across restarts. */
export interface InstanceId {
  readonly service: string;
  readonly number: number;
}

/** An action that the core requests. The driver performs it and reports the result. */
export type Effect =
  /**
   * Start a process. Answered by `onSpawned` or `onSpawnFailed`. With `isHeld`, the process initializes but runs none
   * of the service's code before `proceed`.
   */
  | { readonly kind: "spawn"; readonly id: InstanceId; readonly release: number; readonly isHeld: boolean }
  /** Let a process that is held run the service's code. */
  | { readonly kind: "proceed"; readonly id: InstanceId }
  /** Ask a process to finish its calls and end (SIGTERM). Answered by `onExit`. */
  | { readonly kind: "drain"; readonly id: InstanceId }
  /** End a process and its children at once (SIGKILL to the group). Answered by `onExit`. */
  | { readonly kind: "kill"; readonly id: InstanceId; readonly reason: string }
  /** Check that a process is alive, and get its call counts. Answered by `onPingAnswered` or `onPingFailed`. */
  | { readonly kind: "ping"; readonly id: InstanceId }
  /** A new release has proved healthy. Store durably that it is active, then call `setSpec`. */
  | { readonly kind: "promote"; readonly service: string; readonly release: number }
  /** A new release has failed. Remove it from the stored state durably, then call `setSpec`. */
  | { readonly kind: "abort"; readonly service: string; readonly release: number } & Failure
  /** A service's old and new instances cannot run together. Store durably that the old ones must stop first. */
  | { readonly kind: "remember"; readonly service: string; readonly swap: "after" }
  /** At most `replicas` instances can run together. Store that limit durably, then call `setSpec`. */
  | { readonly kind: "limit"; readonly service: string; readonly replicas: number } & Failure
  /** A restart has failed and the old instances stay: notify the clients that wait for it. */
  | { readonly kind: "undone"; readonly service: string } & Failure
  /** A message for users, sent to the instance's log and to the clients that follow the service. */
  | {
    readonly kind: "event";
    readonly service: string;
    readonly number: number | undefined;
    readonly level: "info" | "warn" | "error";
    readonly message: string;
    /** Whether the message is a repeat, which goes only to the instance's log. */
    readonly isRepeated?: boolean;
  };

/**
 * The endings of an instance on which a decision depends: no process came to be, the machine had no memory for it, it
 * needs a resource that another instance owns, or it exited by itself with a code other than 0.
 */
export type Ending = "not-spawned" | "out-of-memory" | "one-too-many" | "exit-code";

/** The instance behind a failure. */
export interface FailedInstance {
  readonly number: number;
  readonly ending: Ending | undefined;
}

/** Why a start or a change has failed. */
export interface Failure {
  /** The words for the user. */
  readonly reason: string;
  /** Absent if no single instance has failed, as with a rising error rate. */
  readonly instance?: FailedInstance | undefined;
}

/** How a process ended. */
export interface ExitStatus {
  /** The exit code. Null if a signal killed the process or the agent did not observe its exit. */
  readonly code: number | null;
  readonly signal: string | null;
  /** Whether the kernel's OOM killer ended the process. */
  readonly isOutOfMemory?: boolean;
  /** Whether the process needed a lease, which this node no longer has. */
  readonly lacksLease?: boolean;
  /** Describes the resource limit for which the process was killed. */
  readonly overLimit?: string | undefined;
  readonly conflict?: ResourceConflict | undefined;
}

/** A failure because another instance owns an exclusive resource, such as a port. */
export interface ResourceConflict {
  /** The number of the instance that owns the resource. */
  readonly owner: number;
  /** The description, such as "hello@1 has port 8080". */
  readonly reason: string;
  /** Set if the resource is a folder that has the names of both releases. */
  readonly isOfFiles?: true;
}
