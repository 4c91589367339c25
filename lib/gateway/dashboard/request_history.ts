import type { SiteRequests } from "../../service/agent_api/mod.ts";
import type { RequestCount } from "../context/mod.ts";
import { POINTS_MAX } from "./service_history.ts";

/** Keeps the last hour of one gateway's answers. Unlike a worker's figures, they include requests that reached no instance. */
export class RequestHistory {
  readonly #services = new Map<string, { requests: number; errors: number; readonly recent: SiteRequests }>();

  /** The services that had requests in the last hour. */
  get recent(): SiteRequests[] {
    return [...this.#services.values()].map(({ recent }) => recent).filter(({ requests }) => requests.some(Boolean));
  }

  /** Ends a step. `counts` are the totals since the gateway's start. */
  add(counts: readonly RequestCount[]): void {
    for (const [service, own] of Map.groupBy(counts, ({ service }) => service)) {
      const requests = totalOf(own);
      const errors = totalOf(own.filter(({ status }) => status >= 500));
      const before = this.#services.get(service);
      const longer = (key: "requests" | "errors", total: number): number[] =>
        [total - (before?.[key] ?? 0), ...before?.recent[key] ?? []].slice(0, POINTS_MAX);
      const recent = { service, requests: longer("requests", requests), errors: longer("errors", errors) };
      this.#services.set(service, { requests, errors, recent });
    }
  }
}

function totalOf(counts: readonly RequestCount[]): number {
  return counts.reduce((sum, { count }) => sum + count, 0);
}
