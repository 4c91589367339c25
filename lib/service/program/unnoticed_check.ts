import { acceptQueueAt } from "../../host/sys/tcp_clients/mod.ts";
import type { HealthCheck } from "./health_checks.ts";
import type { ProgramPort } from "./program_port.ts";

/**
 * Returns a check that asks the kernel whether a port listens. A server counts connections that close without a login,
 * and MariaDB then blocks their address, which all of its clients share.
 *
 * `connect` decides if the kernel shows no listener, or if waiting connections have not become fewer since the last
 * check. A hung program fills its queue that way and fails, while one that is only busy passes.
 */
export function unnoticedCheck(address: Pick<ProgramPort, "host" | "port">, connect: HealthCheck): HealthCheck {
  let waitedBefore = 0;
  return async (signal) => {
    const waiting = acceptQueueAt(address);
    const isAccepting = waiting !== undefined && (waitedBefore === 0 || waiting < waitedBefore);
    waitedBefore = waiting ?? 0;
    return isAccepting ? undefined : await connect(signal);
  };
}
