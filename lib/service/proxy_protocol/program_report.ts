import { PORT_MAX } from "../../base/mod.ts";

/** An instance's report on its program, sent in `hello` as `routing.program`. */
export interface ProgramReport {
  /** Why its health check fails. It takes no calls meanwhile. */
  readonly problem?: string;
  /** The addresses beyond loopback at which the program listens. */
  readonly exposed: readonly string[];
  /** Whether it became ready without answering a health check with 500. Earlier versions do not report it. */
  readonly hadCleanStart?: boolean;
  /** The fixed port of an image. Other images reach the service at this port. */
  readonly port?: number;
}

/**
 * Extracts the program's health report from an instance's `hello` reply. The service's code can write anything there,
 * so invalid values are dropped.
 */
export function programReportIn(hello: { readonly routing?: unknown } | undefined): ProgramReport {
  const { problem, exposed, hadCleanStart, port } = Object(Object(hello?.routing).program) as {
    [name in keyof ProgramReport]: unknown;
  };
  return {
    exposed: Array.isArray(exposed) ? exposed.filter((address) => /^[\w.:[\]]+$/.test(String(address))) : [],
    ...typeof problem === "string" && { problem },
    ...typeof hadCleanStart === "boolean" && { hadCleanStart },
    ...typeof port === "number" && Number.isInteger(port) && port > 0 && port <= PORT_MAX && { port },
  };
}
