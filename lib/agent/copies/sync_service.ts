import { CellError } from "../../base/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { currentCall, outsideCalls } from "../../rpc/mod.ts";
import { originOf } from "../../service/access/mod.ts";
import type { DataGateApi, WriteCoverage } from "../../service/agent_api/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";

/** Handles the calls with which a worker waits for its writes to be replicated before it sends a reply. */
export class SyncService implements DataGateApi {
  /** For each connection, the service whose worker the caller was verified to be, so that the check runs only once. */
  readonly #services = new WeakMap<Peer, string>();

  constructor(private readonly supervisor: Supervisor, private readonly sync: DataGateApi["confirmWrites"]) {}

  async syncData(service: string, fence: number): Promise<void> {
    await this.confirmWrites(service, fence);
  }

  confirmWrites(service: string, fence: number): Promise<WriteCoverage> {
    const call = currentCall()!;
    if (this.#services.get(call.peer) !== service) {
      const origin = call.peer.kind === "process" ? originOf(call.peer) : undefined;
      // Also accept a process that the kernel attributes to the service. The supervisor may not know a draining worker,
      // because a restarted agent does not adopt it.
      if (!this.#isWorker(service, origin?.pid) && origin?.service() !== service) {
        throw new CellError("PERMISSION_DENIED", `syncing the data of ${service}: the caller is not its worker`);
      }
      this.#services.set(call.peer, service);
    }
    return outsideCalls(() => this.sync(service, fence));
  }

  #isWorker(service: string, pid: number | undefined): boolean {
    const { core, processes } = this.supervisor;
    return pid !== undefined && core.instancesOf(service).some(({ id }) => processes.pidOf(id) === pid);
  }
}
