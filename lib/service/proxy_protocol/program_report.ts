import { PORT_MAX, SECOND } from "../../base/mod.ts";
import { type SidecarReport, sidecarReportsIn } from "./sidecar_report.ts";

/** The maximum length of `[cell] expose`. Each caller listens at every such port. */
export const EXPOSED_PORTS_MAX = 16;
/** How long an instance may be out of load balancing because of failed health checks before it counts as broken. */
export const OUT_MS_MAX: number = 20 * SECOND;

/** An instance's report on its program, sent in `hello` as `routing.program`. */
export interface ProgramReport {
  /** Why its health check fails. It takes no calls meanwhile, unless it is in maintenance. */
  readonly problem?: string;
  /** For how long a program without `health` has answered its checks with 503. Absent if it is not in maintenance. */
  readonly maintenanceMs?: number;
  /** The addresses beyond loopback at which the program listens. */
  readonly exposed: readonly string[];
  /** Whether it became ready without failing a health check with 404 or 500. */
  readonly hadCleanStart?: boolean;
  /** Whether peers have reached an image without a declared port. Its successor then has to listen too. */
  readonly servesPeers?: boolean;
  /** The fixed port of an image. Other images reach the service at this port. */
  readonly port?: number;
  /** The ports of `[cell] expose`. */
  readonly otherPorts?: readonly number[];
  /** The sidecars that have crashed. */
  readonly sidecars?: readonly SidecarReport[];
}

/**
 * Extracts the program's health report from an instance's `hello` reply. The service's code can write anything there,
 * so invalid values are dropped.
 */
export function programReportIn(hello: { readonly routing?: unknown } | undefined): ProgramReport {
  const report: { [name in keyof ProgramReport]: unknown } = Object(Object(hello?.routing).program);
  const { problem, maintenanceMs, exposed, hadCleanStart, servesPeers, port, otherPorts, sidecars } = report;
  return {
    exposed: Array.isArray(exposed) ? exposed.filter((address) => /^[\w.:[\]]+$/.test(String(address))) : [],
    ...typeof problem === "string" && { problem },
    ...typeof maintenanceMs === "number" && { maintenanceMs },
    ...typeof hadCleanStart === "boolean" && { hadCleanStart },
    ...servesPeers === true && { servesPeers },
    ...isPort(port) && { port },
    ...Array.isArray(otherPorts) && { otherPorts: otherPorts.slice(0, EXPOSED_PORTS_MAX).filter(isPort) },
    ...Array.isArray(sidecars) && { sidecars: sidecarReportsIn(sidecars) },
  };
}

function isPort(value: unknown): value is number {
  return typeof value === "number" && Number.isInteger(value) && value > 0 && value <= PORT_MAX;
}
