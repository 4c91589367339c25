/**
 * The agent's methods for services that run several schema versions (species) side by side in the cluster: part of
 * `AgentMethods`.
 */

/** A service that has called one schema version (species) of another service. */
export interface SpeciesCaller {
  /** The calling service; "cell" for commands and scripts. */
  service: string;
  lastCallAt: Date;
}

/** One schema version (species) of a service, with its instances and callers in the whole cluster. */
export interface SpeciesUse {
  species: string;
  release: number;
  isNewest: boolean;
  /** The number of this version's instances that answer calls; 0 while the version is scaled to zero. */
  up: number;
  /** The callers, most recent first. */
  callers: SpeciesCaller[];
  /** `callers` is complete from this time on; null if a node with a replica has not answered. */
  watchedSince: Date | null;
}

/** The agent's methods that list and start the schema versions (species) of a service in the cluster. */
export interface SpeciesApi {
  /**
   * Lists the schema versions (species) that the cluster runs of a service, newest first. Callers are tracked only if
   * there are several. Throws NOT_FOUND.
   */
  speciesUse(service: string): Promise<SpeciesUse[]>; // @remote @idempotent
  /**
   * Resolves when an instance with the schema fingerprint `species` answers on any node, and starts one if it is scaled
   * to zero. Returns false if the cluster does not maintain that version. Throws UNAVAILABLE while no instance is
   * available.
   */
  activateSpecies(service: string, species: string): Promise<boolean>; // @process @idempotent
}
