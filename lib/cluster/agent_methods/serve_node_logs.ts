import type { LogPage, LogQuery, LogSearch, RequestLogLine } from "../../service/agent_api/mod.ts";
import { CellError, didYouMean, notStartedError } from "../../base/mod.ts";
import { assertServiceName, INSTANCE_NUMBER_MAX } from "../../host/home/mod.ts";
import {
  ALL_SERVICES,
  assertInstanceLogged,
  followLogs,
  groupsOf,
  isAccessLogName,
  isRequestId,
  LINES_MAX,
  loggedServices,
  logGroups,
  readLogs,
  SEARCHED_LENGTH_MAX,
  searchLogs,
} from "../../host/logs/mod.ts";
import { currentCall } from "../../rpc/mod.ts";

/** The maximum number of streams that follow logs. Each stream polls a service's files ten times a second. */
export const FOLLOWERS_OF_LOGS_MAX = 64;

/** The maximum number of searches at once. Each takes its turn at the agent's processor, and holds its answer in memory. */
export const SEARCHES_MAX = 8;
const WORDS_MAX = 32;

let following = 0;
let searching = 0;

/**
 * Yields this node's log lines that match `query`, oldest first. With `follow`, continues until `signal` is aborted.
 * `signal` defaults to the current call's signal, because nothing else ends the stream of a silent service. `service`
 * may also be `ALL_SERVICES`, or an access log: "web.access".
 *
 * Throws NOT_FOUND, suggesting similar names, if the service has no log here; INVALID_ARGUMENT for an invalid query;
 * RESOURCE_EXHAUSTED if too many streams already follow logs.
 */
export function logLines(
  query: LogQuery,
  signal: AbortSignal | undefined = currentCall()?.signal,
): AsyncGenerator<RequestLogLine, void, void> {
  const { service, instance, last, since, follow } = query;
  // Do not require an access log to exist: it has no lines until the first request.
  const isService = service !== ALL_SERVICES && !isAccessLogName(service);
  if (isService) assertServiceName(service);
  assertWhole("last", last, 0, LINES_MAX);
  if (instance !== undefined) assertWhole("instance", instance, 1, INSTANCE_NUMBER_MAX);
  if (isService) assertLogged(service, instance, follow);
  const wanted = {
    last,
    ...(since === undefined ? {} : { sinceMs: since.getTime() }),
    ...(instance === undefined ? {} : { instance }),
  };
  return follow ? followed(service, { ...wanted, ...(signal === undefined ? {} : { signal }) }) : read(service, wanted);
}

/** Yields this node's lines of one HTTP request. Throws INVALID_ARGUMENT for an invalid name or id. */
export function requestLines(service: string, request: string): AsyncGenerator<RequestLogLine, void, void> {
  if (service !== ALL_SERVICES) assertServiceName(service);
  const logs = service === ALL_SERVICES ? logGroups() : groupsOf(service);
  return linesOf(logPages({ logs, limit: LINES_MAX, request }));
}

/** See `LogsApi.searchLogs`. Throws INVALID_ARGUMENT for an invalid search. */
export function logPages(search: LogSearch): AsyncGenerator<LogPage, void, void> {
  const { limit, instance, grep = "", words = [], request, slowerMs } = search;
  assertWhole("limit", limit, 0, LINES_MAX);
  if (instance !== undefined) assertWhole("instance", instance, 1, INSTANCE_NUMBER_MAX);
  if (slowerMs !== undefined) assertWhole("slowerMs", slowerMs, 0, Number.MAX_SAFE_INTEGER);
  assertWhole("the number of words", words.length, 0, WORDS_MAX);
  assertWhole("the length of the text", grep.length + words.join("").length, 0, SEARCHED_LENGTH_MAX);
  if (request !== undefined && !isRequestId(request)) {
    throw new CellError("INVALID_ARGUMENT", "request: expected 16 hex digits");
  }
  return searched(search);
}

async function* searched(search: LogSearch): AsyncGenerator<LogPage, void, void> {
  if (searching >= SEARCHES_MAX) {
    const message = `searching the logs: ${SEARCHES_MAX} searches run here already`;
    throw notStartedError("RESOURCE_EXHAUSTED", message, { data: { limit: "SEARCHES_MAX" } });
  }
  searching++;
  try {
    yield* searchLogs(search);
  } finally {
    searching--;
  }
}

async function* linesOf(pages: AsyncIterable<LogPage>): AsyncGenerator<RequestLogLine, void, void> {
  for await (const { lines } of pages) yield* lines;
}

async function* read(
  service: string,
  wanted: Parameters<typeof readLogs>[1],
): AsyncGenerator<RequestLogLine, void, void> {
  yield* await readLogs(service, wanted);
}

async function* followed(
  service: string,
  wanted: Parameters<typeof followLogs>[1],
): AsyncGenerator<RequestLogLine, void, void> {
  if (following >= FOLLOWERS_OF_LOGS_MAX) {
    const message = `following the log of ${service}: ${FOLLOWERS_OF_LOGS_MAX} logs are being followed here already`;
    throw notStartedError("RESOURCE_EXHAUSTED", message, { data: { limit: "FOLLOWERS_OF_LOGS_MAX" } });
  }
  following++;
  try {
    yield* followLogs(service, wanted);
  } finally {
    following--;
  }
}

/** Throws NOT_FOUND unless the service has a log. With `follow`, the instance need not have logged anything yet. */
function assertLogged(service: string, number: number | undefined, follow: boolean): void {
  const services = loggedServices();
  if (!services.includes(service)) {
    const near = didYouMean(service, new Set(services));
    throw new CellError("NOT_FOUND", `there is no log of a service named ${service}.${near}`);
  }
  if (number !== undefined && !follow) assertInstanceLogged(service, number);
}

function assertWhole(what: string, value: number, minimum: number, maximum: number): void {
  if (Number.isInteger(value) && value >= minimum && value <= maximum) return;
  throw new CellError(
    "INVALID_ARGUMENT",
    `${what}: expected a whole number from ${minimum} to ${maximum}, found ${value}`,
  );
}
