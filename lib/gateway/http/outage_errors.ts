import { CellError } from "../../base/mod.ts";
import { refusal } from "../http_mapping/mod.ts";
import type { Grant } from "../access/mod.ts";

/** The words of an agent, also one of 5e40779, for a service that `cell stop` has stopped. */
const STOPPED = /^([a-z][a-z0-9-]*) is stopped(?: on node \S+)?: cell restart /;
/** The words of an agent for an `exactly-one` service that no node runs. The reason names nodes. */
const NO_INSTANCE = /\b([a-z][a-z0-9-]*) is kept as exactly-one, and no instance runs: /;
/** The lines of a log in an agent's message, which a method may have put into a message of its own. */
const LOG_LINES = /\nThe last lines of ([a-z][a-z0-9-]*)@\d+:\n.*/s;
const LOST_CONNECTION = /^(the connection to \S+ was lost|\S+ ended the connection): /;

/** A call needed a service that does not run. Agents say FAILED_PRECONDITION, whose status 400 would blame the client. */
export class Outage extends CellError {
  constructor(readonly service: string, message: string, data: unknown) {
    super("UNAVAILABLE", message, { data });
  }
}

/** The error of a call that no instance took. Its reason may name nodes, paths and lines of a log: only observers get it. */
export function unstartedError(error: CellError, service: string, grant: Grant): CellError {
  const { code, message, data } = grant.maySee(service) ? error : refusal(
    error.code,
    error.code === "PERMISSION_DENIED"
      ? `the access list of ${service} lacks the gateway`
      : `${service} is not available`,
  );
  return code === "FAILED_PRECONDITION" ? new Outage(service, message, data) : new CellError(code, message, { data });
}

/** An error that a method threw. It stays as it is, unless it tells of a further service that does not run. */
export function nestedError(error: CellError, grant: Grant): CellError {
  const { code, message, data } = error;
  const { service, lines } = (data ?? {}) as { service?: unknown; lines?: unknown };
  const isFailure = typeof service === "string" && Array.isArray(lines) && message.startsWith(`${service}: `);
  const missed = code !== "FAILED_PRECONDITION"
    ? undefined
    : isFailure
    ? service
    : (STOPPED.exec(message) ?? NO_INSTANCE.exec(message))?.[1];
  if (missed !== undefined) {
    return grant.maySee(missed)
      ? new Outage(missed, message, data)
      : new Outage(missed, "a service that the method needs is not available", undefined);
  }
  const [, logged] = LOG_LINES.exec(message) ?? [];
  if (logged === undefined || grant.maySee(logged)) return error;
  return new CellError(code, message.replace(LOG_LINES, ""), { data: lines === undefined ? data : undefined });
}

/** An error for the visitor of a site. The reason for a lost connection may name a node or its address. */
export function withoutLinkDetails(error: CellError): CellError {
  const [, fact] = LOST_CONNECTION.exec(error.message) ?? [];
  return fact === undefined ? error : new CellError(error.code, fact, { data: error.data });
}
