/**
 * The agent's method with which a service with `[cell.data]` holds back its replies until its writes are replicated:
 * part of `AgentMethods`.
 */
export interface DataGateApi {
  /**
   * Resolves when all copies that are in sync have all writes from before this call. Throws FAILED_PRECONDITION after 10 s
   * without enough copies, and PERMISSION_DENIED unless the caller is a worker of the service.
   */
  syncData(service: string, fence: number): Promise<void>; // @process @idempotent
}
