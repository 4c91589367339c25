/** The agent's methods for kept services with several species: part of `AgentMethods`. */

/** A service that has called a species. */
export interface SpeciesCaller {
  /** The calling service; "cell" for commands and scripts. */
  service: string;
  lastCallAt: Date;
}

/** One species of a kept service, and its use in the whole cluster. */
export interface SpeciesUse {
  species: string;
  release: number;
  isNewest: boolean;
  /** Instances that answer; 0 while it sleeps. */
  up: number;
  /** The callers, most recent first. */
  callers: SpeciesCaller[];
  /** `callers` is complete from this time on; null if a node with a replica has not answered. */
  watchedSince: Date | null;
}

/** The methods of the service `nucleus` that are about the species of kept services. */
export interface SpeciesApi {
  /** The species of a kept service, newest first. Callers are known only of a service with several. Throws NOT_FOUND. */
  speciesUse(service: string): Promise<SpeciesUse[]>; // @remote @idempotent
  /**
   * Resolves when an instance of this species answers, here or on another node; one that sleeps is woken. False for a
   * species that the cluster does not keep. Throws UNAVAILABLE while no instance can be had.
   */
  activateSpecies(service: string, species: string): Promise<boolean>; // @process @idempotent
}
