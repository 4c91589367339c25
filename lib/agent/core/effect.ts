/** Which slot of a service: `number` counts from 1 and is kept across restarts. */
export interface InstanceId {
  readonly service: string;
  readonly number: number;
}

/** Something that the core wants done. The driver does it, and reports back what came of it. */
export type Effect =
  /**
   * Start a process. Answered by `onSpawned` or `onSpawnFailed`. One that is held gets ready and runs none of the
   * service's code before `proceed`.
   */
  | { readonly kind: "spawn"; readonly id: InstanceId; readonly release: number; readonly isHeld: boolean }
  /** Let a process that is held run the service's code. */
  | { readonly kind: "proceed"; readonly id: InstanceId }
  /** Ask a process to finish its calls and end (SIGTERM). Answered by `onExit`. */
  | { readonly kind: "drain"; readonly id: InstanceId }
  /** End a process and its children at once (SIGKILL to the group). Answered by `onExit`. */
  | { readonly kind: "kill"; readonly id: InstanceId; readonly reason: string }
  /** Ask a process whether it lives, and what it has answered so far. Answered by `onPingAnswered` or `onPingFailed`. */
  | { readonly kind: "ping"; readonly id: InstanceId }
  /** A candidate has proved healthy: make it active, durably, then call `setSpec`. */
  | { readonly kind: "promote"; readonly service: string; readonly release: number }
  /** A candidate has failed: forget it, durably, then call `setSpec`. */
  | { readonly kind: "abort"; readonly service: string; readonly release: number; readonly reason: string }
  /** Instances of a service cannot run beside each other: remember, durably, to start new ones after the end of the old. */
  | { readonly kind: "remember"; readonly service: string; readonly swap: "after" }
  /** No more instances than this can run beside each other: record it, durably, then call `setSpec`. */
  | { readonly kind: "limit"; readonly service: string; readonly replicas: number; readonly reason: string }
  /** A restart has failed and the instances of before stay: tell those who wait for it. */
  | { readonly kind: "undone"; readonly service: string; readonly reason: string }
  /** Something that people want to know: for the log of the instance and those that follow the service. */
  | {
    readonly kind: "event";
    readonly service: string;
    readonly number: number | undefined;
    readonly level: "info" | "warn" | "error";
    readonly message: string;
    /** It has been said often enough: only the log of the instance gets it. */
    readonly isRepeated?: boolean;
  };

/** How a process ended. */
export interface ExitStatus {
  /** Null when a signal ended it, or when nobody saw it end. */
  readonly code: number | null;
  readonly signal: string | null;
  /** The kernel ended it, because memory was short. */
  readonly isOutOfMemory?: boolean;
  /** The limit of its service that it was killed for, in words. */
  readonly overLimit?: string | undefined;
  readonly conflict?: ResourceConflict | undefined;
}

/** A process could not run beside another instance, which has what only one process can have. */
export interface ResourceConflict {
  /** The number of that instance. */
  readonly owner: number;
  /** "hello@1 has port 8080" */
  readonly reason: string;
}
