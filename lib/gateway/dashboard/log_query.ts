/** Reads and checks the query of a page's request for log lines. */
import { CellError } from "../../base/mod.ts";
import { assertServiceName } from "../../host/home/mod.ts";
import { isRequestId } from "../../host/logs/mod.ts";
import { assertObserves, type Grant } from "../access/mod.ts";
import type { LogFilter } from "./log_feed.ts";
import type { PageSearch } from "./log_search.ts";

const MATCH_LENGTH_MAX = 200;

type Query = Readonly<Record<string, string | undefined>>;

/** Reads `service` and `match`. Throws PERMISSION_DENIED and INVALID_ARGUMENT. */
export function logFilterOf({ service, match = "" }: Query, grant: Grant): LogFilter {
  assertObserves(grant);
  if (service !== undefined) assertServiceName(service);
  if (service !== undefined && !grant.maySee(service)) {
    throw new CellError("PERMISSION_DENIED", `this token is not for the service ${service}`);
  }
  if (match.length > MATCH_LENGTH_MAX) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `match: expected at most ${MATCH_LENGTH_MAX} characters, found ${match.length}`,
    );
  }
  return { service, match, maySee: (name) => grant.maySee(name) };
}

/** Like `logFilterOf`, and reads `until`, and a trace's `services`, `from`, `to` and `request`. */
export function pageSearchOf(query: Query, grant: Grant): PageSearch {
  const filter = logFilterOf(query, grant);
  const { until, services, request } = query;
  if (request !== undefined && !isRequestId(request)) {
    throw new CellError("INVALID_ARGUMENT", "request: expected the id of a request");
  }
  const timeOf = (name: string): number => {
    if (/^\d{1,15}$/.test(query[name] ?? "")) return Number(query[name]);
    throw new CellError("INVALID_ARGUMENT", `${name}: expected milliseconds since 1970`);
  };
  const trace = services === undefined
    ? undefined
    : { services: services.split(","), fromMs: timeOf("from"), toMs: timeOf("to"), request };
  return { ...filter, untilMs: until === undefined ? undefined : timeOf("until"), trace };
}
