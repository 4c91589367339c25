import { CellError } from "../../base/mod.ts";
import { refusal } from "../http_mapping/mod.ts";
import type { Grant } from "../access/mod.ts";

/**
 * Matches an agent's message for a service that `cell stop` has stopped, including the wording of older agents (commit
 * 5e40779).
 */
const STOPPED = /^([a-z][a-z0-9-]*) is stopped(?: on node \S+)?: cell restart /;
/** Matches an agent's message for an `exactly-one` service that no node runs. The rest of the message names nodes. */
const NO_INSTANCE = /\b([a-z][a-z0-9-]*) is kept as exactly-one, and no instance runs: /;
/** Matches the log lines in an agent's message, which a method may have included in its own error. */
const LOG_LINES = /\nThe last lines of ([a-z][a-z0-9-]*)@\d+:\n.*/s;
const LOST_CONNECTION = /^(the connection to \S+ was lost|\S+ ended the connection): /;

/**
 * The error for a call that needed a service that does not run. It replaces the agent's FAILED_PRECONDITION, whose
 * status 400 would blame the client.
 */
export class Outage extends CellError {
  constructor(readonly service: string, message: string, data: unknown) {
    super("UNAVAILABLE", message, { data });
  }
}

/**
 * Converts the error of a call that no instance accepted, for an HTTP client. Only a client that may see the service's
 * logs gets the reason, which may contain nodes, paths and log lines.
 */
export function unstartedError(error: CellError, service: string, grant: Grant): CellError {
  const { code, message, data } = grant.maySee(service) ? error : refusal(
    error.code,
    error.code === "PERMISSION_DENIED"
      ? `the access list of ${service} lacks the gateway`
      : `${service} is not available`,
  );
  return code === "FAILED_PRECONDITION" ? new Outage(service, message, data) : new CellError(code, message, { data });
}

/** Converts an error that a method threw. It is unchanged unless it reports another service that does not run. */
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

/** Strips the reason from a lost-connection error for a site's visitor, because it may name a node or its address. */
export function withoutLinkDetails(error: CellError): CellError {
  const [, fact] = LOST_CONNECTION.exec(error.message) ?? [];
  return fact === undefined ? error : new CellError(error.code, fact, { data: error.data });
}
