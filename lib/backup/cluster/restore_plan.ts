/** A folder in the backup. */
export interface PlannedFolder {
  /** The place from which `cell data pull` reads it. */
  readonly source: string;
  /** The time of its state, in milliseconds since 1970; null if the backup has none that can be read. */
  readonly dataAtMs: number | null;
  /** Why it is missing or incomplete, or older than the newest state. */
  readonly warning: string | null;
  /** Set once a download has found the newest state damaged. `dataAtMs` is then that of the newest intact one. */
  readonly isDamaged?: true;
}

/** A host folder that the user has included. */
export interface PlannedHostFolder extends PlannedFolder {
  readonly path: string;
  /** Set if the folder has files on this machine. A restore leaves it as it is. */
  readonly isPresent?: true;
}

/** The events of another node. They wait in the home until that node is removed, or returns. */
export interface PlannedEvents extends PlannedFolder {
  readonly node: string;
}

/** A service that a restore brings back. One without data has neither a time nor a warning. */
export interface PlannedService extends PlannedFolder {
  readonly name: string;
  /** The place of its own `backup`; null if the cluster's backup has its data, or if it has none. */
  readonly place: string | null;
  /** Whether it has `[cell.data]`. */
  readonly hasData: boolean;
  /** Set if the service was removed, and only its files return. */
  readonly isRemoved?: true;
  readonly hostFolders?: readonly PlannedHostFolder[];
  /** The separate folders of its other nodes. They stay in the backup. */
  readonly otherFolders?: readonly (PlannedFolder & { readonly node: string })[];
}

/** Whether a folder should be in the backup, and cannot be brought back. */
export function isMissing({ dataAtMs, warning }: PlannedFolder): boolean {
  return dataAtMs === null && warning !== null;
}

/** Whether a service has to wait for the user, because some of its data cannot be brought back. */
export function lacksData(service: PlannedService): boolean {
  return [service, ...service.hostFolders?.filter(({ isPresent }) => !isPresent) ?? []].some(isMissing);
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
  readonly events?: readonly PlannedEvents[];
  readonly hosts: readonly string[];
  readonly uncovered: readonly string[];
  /** The restored file with the store's keys; null if the node had a member, or the cluster no store. */
  readonly storeSnapshot: string | null;
  /** Whether the cluster had a store. */
  readonly hasStore: boolean;
  /** The people who had a grant at that time which the newest state does not show. Absent if there are none. */
  readonly endedAccess?: { readonly names: readonly string[]; readonly comesBack: boolean };
  /** Why the backup does not go on, as for a place that can only be read. */
  readonly writeProblem?: string;
}
