/** What a node has of the data of a service that may have been removed. */
export interface RemovedData {
  /** Why the data has to stay, such as "orders is deployed on vps"; null if the service is removed. */
  reasonToKeep: string | null;
  /** The size of a removed service's files on this node; null if it has none. */
  bytes: number | null;
}

/** The methods behind `cell rm SERVICE --delete-data`. */
export interface RemovedDataApi {
  /** Measures a removed service's data on this node. Throws FAILED_PRECONDITION if it lies on a disk of its own. */
  removedData(service: string): Promise<RemovedData>; // @remote @idempotent
  /**
   * Deletes this node's data folder and data replica of a removed service. Throws like `removedData`, and
   * FAILED_PRECONDITION if there is a reason to keep them.
   */
  deleteRemovedData(service: string): Promise<void>; // @remote @idempotent
}
