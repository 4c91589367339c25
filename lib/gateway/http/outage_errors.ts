/**
 * The error for an HTTP client at a failure inside the cluster. The error's own code would blame the client: 404 for a
 * service that no node reports, or 400 for one that is stopped. Its message may have nodes, addresses, log lines and
 * advice for the operator, so only a client that may read the service's logs gets it.
 */
import {
  CellError,
  certainlyNotStarted,
  type Code,
  hasReason,
  outageOf,
  withoutQuotedDetails,
} from "../../base/mod.ts";
import { HttpError, refusal } from "../http_mapping/mod.ts";
import type { Grant } from "../access/mod.ts";
import { RETRY_AFTER } from "../proxy/mod.ts";

/** The refusals that keep their code, since the service runs, each with its words for a visitor. */
const REFUSALS: { readonly [code in Code]?: string } = {
  PERMISSION_DENIED: "has refused the call",
  RESOURCE_EXHAUSTED: "is overloaded",
};

/** The 503 for a call that needed a service that is not available. `service` is empty if it is not known. */
export class Outage extends HttpError {
  constructor(readonly service: string, message: string, override readonly data: unknown) {
    super(503, "UNAVAILABLE", message, RETRY_AFTER);
  }
}

/** Converts the error of the gateway's own call, which no instance has accepted. */
export function unstartedError(error: CellError, service: string, grant: Grant): CellError {
  if (grant.maySee(service)) return forObserver(error, service);
  const { code, data } = error;
  if (code === "PERMISSION_DENIED") return refusal(code, `the access list of ${service} lacks the gateway`);
  if (code === "RESOURCE_EXHAUSTED") {
    const { tried, ...limits } = { ...data as { tried?: unknown } };
    return tried === undefined ? error : refusal(code, `${service} ${REFUSALS[code]}`, limits);
  }
  return hasReason(error, "late")
    ? withoutQuotes(error, grant)
    : new Outage(service, `${service} is not available`, { started: false });
}

/** Converts the error of a call that may have begun. An application's own error keeps its code and its data. */
export function nestedError(error: CellError, grant: Grant): CellError {
  const outage = outageOf(error);
  if (outage === undefined) return withoutQuotes(error, grant);
  const { service = "" } = outage;
  if (grant.maySee(service)) return forObserver(error, service);
  const refused = REFUSALS[error.code];
  return refused === undefined
    ? new Outage(service, "a service that the method needs is not available", undefined)
    : new CellError(error.code, `a service that the method needs ${refused}`);
}

function forObserver(error: CellError, service: string): CellError {
  const { code, message, data } = error;
  return code in REFUSALS || code === "DEADLINE_EXCEEDED" ? error : new Outage(service, message, data);
}

/** Removes the instances that were tried, and what an application has copied from one of Cell's errors into its own. */
export function withoutQuotes(error: CellError, grant: Grant): CellError {
  const shown = withoutQuotedDetails(error.message, (service) => grant.maySee(service));
  if (shown.length === error.message.length) return error;
  const { lines, tried } = (error.data ?? {}) as { lines?: unknown; tried?: unknown };
  if ((lines ?? tried) === undefined) return new CellError(error.code, shown, { data: error.data });
  return certainlyNotStarted(error) ? refusal(error.code, shown) : new CellError(error.code, shown);
}
