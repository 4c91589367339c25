import { formatInstanceId, socketFile } from "../../host/home/mod.ts";
import { OUT_MS_MAX, programReportIn } from "../../service/proxy_protocol/mod.ts";
import type { InstanceId } from "../core/mod.ts";
import { ping } from "../process/mod.ts";
import type { Supervision } from "./supervision.ts";

/** Pings the process that listens at an instance's socket, and passes the result to the core. */
export async function pingInstance(supervisor: Supervision, id: InstanceId): Promise<void> {
  const { core, processes } = supervisor;
  const pid = processes.pidOf(id);
  // Any error means that the instance has not answered, which the core learns below.
  const pong = await Promise.try(() => ping(socketFile(formatInstanceId(id)))).catch(() => undefined);
  // Ignore the result if the process has exited meanwhile, so that it does not count for its successor.
  if (pid === undefined || processes.pidOf(id) !== pid) return;
  supervisor.attempt("ping", () => {
    if (pong?.hello.pid !== pid) return supervisor.apply(core.onPingFailed(id, supervisor.now()));
    supervisor.deployed.hasAnswered(id.service);
    // The worker does not end for maintenance, and does not know whether its release is on trial.
    const { problem, maintenanceMs = 0 } = programReportIn(pong!.hello);
    if (maintenanceMs >= OUT_MS_MAX) {
      supervisor.apply(core.onUnfit(id, `fails its health check: ${problem}`, supervisor.now()));
    }
    supervisor.apply(core.onPingAnswered(id, pong!.counts, supervisor.now()));
  });
}
