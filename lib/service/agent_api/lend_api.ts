/** Lending this machine to authors of the open network: part of `AgentMethods`. */

/** The most that all services of one author may use together. */
export interface LendLimits {
  memoryBytes: number;
  /** A fraction of one core: 0.5 for "50%". */
  cpuShare: number;
  diskBytes: number;
}

/** An open service of an author to whom this machine lends. */
export interface LentService {
  service: string;
  /** Its name on this node. */
  localService: string;
  /** The author's number of the deployed release; null if none is deployed. */
  release: number | null;
  state: "asleep" | "running" | "failing" | "stopped" | "waiting" | "not lent";
  instances: number;
  /** Why the newest open release does not run; null if it does. */
  reason: string | null;
  /** Whether the author vouches for this host now. */
  isVouched: boolean;
}

/** All that this machine lends to one author. */
export interface Lending {
  authority: string;
  /** This machine's name for the author. */
  author: string;
  limits: LendLimits;
  /** Whether the services run only this machine's samples, and are offered to nobody. */
  isForSamples: boolean;
  /** This machine's key as a host. */
  host: string;
  /** The limits that the agent watches, because no control group enforces them: "memory", "cpu" or "pids". */
  watched: string[];
  /** Why the author's history could not be renewed; null if it was. */
  problem: string | null;
  services: LentService[];
}

/** The methods of the service `nucleus` behind `cell lend`. */
export interface LendApi {
  /** Returns `Lending.watched`. Throws FAILED_PRECONDITION if this machine cannot lend. */
  watchedLimits(): Promise<string[]>; // @local @idempotent
  /** Begins to lend to a trusted author, or changes the limits. `watched` are the limits whose watching the owner accepts. */
  lend(authority: string, limits: LendLimits, watched: string[], isForSamples?: boolean): Promise<Lending>; // @local @idempotent
  lendings(): Promise<Lending[]>; // @local @idempotent
  /** Ends the author's services, and removes all that they have left. Throws NOT_FOUND. */
  endLending(authority: string): Promise<void>; // @local
}
