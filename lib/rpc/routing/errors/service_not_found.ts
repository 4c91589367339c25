import { abbreviatedList, CellError, didYouMean, notStartedError } from "../../../base/mod.ts";

/** The `data.reason` of an error when nodes that may have the service are unreachable. */
const REASON = "silent nodes";

/** The result of an unsuccessful search for a service in the cluster. */
export interface ServiceSearch {
  readonly service: string;
  /** The error from looking up the service on this machine. */
  readonly here: CellError;
  /** Names of services of the cluster. */
  readonly services: readonly string[];
  /** Whether any other node was asked. */
  readonly wasAsked: boolean;
  /** Names of the nodes that do not answer. */
  readonly silent: readonly string[];
}

/**
 * Returns the error for a service that no reachable node has: NOT_FOUND, or UNAVAILABLE if some nodes did not answer
 * and so may have it.
 */
export function serviceNotFound({ service, here, services, wasAsked, silent }: ServiceSearch): CellError {
  const near = didYouMean(service, services.filter((name) => !here.message.includes(name)));
  if (silent.length === 0) {
    const message = `${here.message} No other node of the cluster has it either.${near}`;
    return notStartedError("NOT_FOUND", message, { cause: here });
  }
  const asked = wasAsked ? " Nor has any other node that answers." : "";
  const [nodes, does] = silent.length === 1 ? ["Node", "does"] : ["Nodes", "do"];
  const may = ` ${nodes} ${abbreviatedList(silent)} ${does} not answer and may have it.`;
  const data = { started: false, reason: REASON };
  return new CellError("UNAVAILABLE", here.message + asked + may + near, { retryable: true, data, cause: here });
}

/** Returns the error for a service whose node is unreachable. Callers give up as quickly as for an unknown name. */
export function serviceAway(message: string): CellError {
  return notStartedError("UNAVAILABLE", message, { data: { reason: REASON } });
}

/** Whether the error means that no reachable node has the service, so that a short wait is unlikely to help. */
export function isServiceNotFound(error: CellError): boolean {
  return error.code === "NOT_FOUND" || isServiceAway(error);
}

/** Whether the error says that a service is, or may be, on a node that is away. */
export function isServiceAway({ code, data }: CellError): boolean {
  return code === "UNAVAILABLE" && typeof data === "object" && data !== null && "reason" in data &&
    data.reason === REASON;
}
