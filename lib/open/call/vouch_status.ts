import { type History, latestVouchesOf } from "../../registry/mod.ts";
import type { VouchedHost } from "../../service/agent_api/mod.ts";

/** The hosts for which the author vouches now, with the ends of their vouches. */
export function vouchedUntil(history: History, service: string, nowMs: number): VouchedHost[] {
  return [...latestVouchesOf(history, service).values()]
    .map(({ host, until }) => ({ key: host, until: new Date(until) }))
    .filter(({ until }) => until.getTime() > nowMs);
}

/** Says why the author vouches for no host, and what to do. */
export function unvouchedProblem(history: History, service: string): string {
  const why = latestVouchesOf(history, service).size === 0
    ? "its author vouches for no host"
    : `every vouch for a host has expired or was taken back, by this machine's date ${
      new Date().toISOString().slice(0, 10)
    }`;
  return `${why}. The author runs: cell registry vouch ${service} HOST-KEY --for 1y`;
}
