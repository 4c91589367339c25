import type { Repository } from "./repository.ts";

/** The destination of a service's backup: its own place, or its folder in the cluster's. */
export interface BackupPlace {
  readonly place: string;
  /** A text that changes with the place's key, credentials or writer. */
  readonly id: string;
  /** Throws without a key or credentials, and while the writer of the cluster's backup is away. */
  open(): Promise<Repository>;
}
