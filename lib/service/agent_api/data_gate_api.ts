/** How far the other copies cover the writes that were just synced. */
export interface WriteCoverage {
  /** Whether another copy is in sync. If not, nobody has looked for files that cannot be copied. */
  hasFollowers: boolean;
  /** A file whose writes those copies lack. */
  uncovered: { path: string; reason: string } | null;
}

/**
 * The agent's methods with which a service with `[cell.data]` holds back its replies until its writes are replicated:
 * part of `AgentMethods`.
 */
export interface DataGateApi {
  /**
   * Resolves when all copies that are in sync have all writes from before this call that can be copied. Throws
   * FAILED_PRECONDITION after 10 s without enough copies, and PERMISSION_DENIED unless the caller is a worker of the service.
   */
  syncData(service: string, fence: number): Promise<void>; // @process @idempotent
  /** Like `syncData`, and tells whether the copies lack a file. */
  confirmWrites(service: string, fence: number): Promise<WriteCoverage>; // @process @idempotent
}
