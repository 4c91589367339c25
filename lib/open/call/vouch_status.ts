import { type History, vouchedHostsOf, vouchesOf } from "../../registry/mod.ts";
import type { VouchedHost } from "../../service/agent_api/mod.ts";

/** The hosts for which the author vouches now, with the ends of their vouches. */
export function vouchedUntil(history: History, service: string, nowMs: number): VouchedHost[] {
  const keys = vouchedHostsOf(history, service, nowMs);
  return vouchesOf(history, service).filter(({ host }) => keys.includes(host))
    .map(({ host, until }) => ({ key: host, until: new Date(until) }));
}

/** Says why the author vouches for no host, and what to do. */
export function unvouchedProblem(history: History, service: string): string {
  const last = vouchesOf(history, service).map(({ until }) => until).sort().at(-1);
  const why = last === undefined ? "its author vouches for no host" : `the last vouch for a host ended at ${last}`;
  return `${why}. The author runs: cell registry vouch ${service} HOST-KEY --for 1y`;
}
