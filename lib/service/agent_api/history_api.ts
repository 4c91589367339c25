/** The agent's methods for `cell history`: part of `AgentMethods`. All texts may hold any character. */

/** The release in `attributeRelease` for a change that makes none, such as `cell stop`. */
export const NO_RELEASE = 0;

/** The git commit from which a release was deployed. */
export interface SourceCommit {
  hash: string;
  subject: string;
  /** Whether the working tree differed from the commit. */
  isDirty: boolean;
}

/** The person and the commit behind a release, as the command states them. A grant's name overrides the user. */
export interface ReleaseAuthor {
  user?: string;
  commit?: SourceCommit;
}

/** One thing that a node did or saw. */
export interface HistoryEntry extends ReleaseAuthor {
  at: Date;
  /** A `HistoryKind`, or a kind of a newer version. */
  kind: string;
  /** The sentence for people. It may change in any release. */
  text: string;
  /** The node on which it happened. */
  node?: string;
  service?: string;
  release?: number;
  /** The code of a finding. */
  code?: string;
  /** The length of the absence, move or finding that ended at `at`. */
  lengthMs?: number;
  /** How often it happened between `at` and `lastAt`; both are absent for once. */
  repeats?: number;
  lastAt?: Date;
  /** Equal in the entries that several nodes have of one event. */
  key?: string;
  /** Whether the node has only seen the event. The node that took part knows more. */
  isObserved?: boolean;
}

/** A selection of entries. */
export interface HistoryQuery {
  /** Leaves out other services. Entries about whole nodes stay, because they explain a service's outages. */
  service?: string;
  since?: Date;
  until?: Date;
  /** Keeps only so many of the newest entries. */
  entriesMax?: number;
}

/** The methods of the service `nucleus` that are about its history. */
export interface HistoryApi {
  /** The things that this node did and saw in the last 90 days, oldest first. */
  history(query: HistoryQuery): Promise<HistoryEntry[]>; // @remote @idempotent
  /** Adds its author to the latest change of a release that was requested here. An entry's author is never replaced. */
  attributeRelease(service: string, release: number, author: ReleaseAuthor): Promise<void>; // @remote @idempotent
  /** The latest entry of this node that names a commit for one of a service's releases; null for none. */
  releaseCommit(service: string, releases: number[]): Promise<HistoryEntry | null>; // @remote @idempotent
}
