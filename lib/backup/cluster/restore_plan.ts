/** A service that a restore brings back. */
export interface PlannedService {
  readonly name: string;
  /** The time of its data, in milliseconds since 1970; null if no backup has its data. */
  readonly dataAtMs: number | null;
  /** Whether the restore downloads that data. It leaves the data of which the node had no copy in the backup. */
  readonly isDownloaded: boolean;
  /** The place of its own `backup`; null if the cluster's backup has its data, or if it has none. */
  readonly place: string | null;
  /** Whether it has `[cell.data]`. */
  readonly hasData: boolean;
  /** Set if the service was removed, and only its files return. */
  readonly isRemoved?: true;
  /** Why its data is missing or incomplete. */
  readonly warning: string | null;
}

/** The things that a restore brings back. It is plain JSON, since it travels over ssh and lies in the home. */
export interface RestorePlan {
  readonly place: string;
  /** The name of the state in the place. */
  readonly state: string;
  /** When the node's settings, code and secrets last changed, in milliseconds since 1970. */
  readonly timeMs: number;
  readonly node: string;
  /** The other members. If there are any, the restore starts no data by itself. */
  readonly members: readonly string[];
  readonly services: readonly PlannedService[];
  readonly hosts: readonly string[];
  readonly uncovered: readonly string[];
  /** The restored file with the store's keys; null if the node had a member, or the cluster no store. */
  readonly storeSnapshot: string | null;
}
