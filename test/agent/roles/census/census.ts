import { MINUTE, SECOND } from "../../../../lib/base/mod.ts";
import type { Role, RoleHost } from "../../../../lib/service/role/mod.ts";
import type * as Api from "./role_api.ts";

type CensusApi = typeof Api;

/** A role as small as one can be. */
export class Census implements Role, CensusApi {
  readonly #expiries = new Map<string, number[]>();
  #host: RoleHost | undefined;

  start(host: RoleHost): Promise<readonly object[]> {
    this.#host = host;
    if (host.env["CENSUS_FAILS"] !== undefined) return Promise.reject(new Error("nobody to count"));
    host.log("the census begins");
    return Promise.resolve([this]);
  }

  stop(): Promise<void> {
    this.#host!.log("the census ends");
    return Promise.resolve();
  }

  add({ name, ttl_secs }: { name: string; ttl_secs?: number }): Promise<{ total: number }> {
    const now = Date.now();
    const left = (this.#expiries.get(name) ?? []).filter((expiry) => expiry > now);
    left.push(now + (ttl_secs === undefined ? MINUTE : ttl_secs * SECOND));
    this.#expiries.set(name, left);
    return Promise.resolve({ total: left.length });
  }

  place(): Promise<{ pid: number; instance: string; word: string }> {
    const { claim, env } = this.#host!;
    return Promise.resolve({ pid: process.pid, instance: claim.instance, word: env["CENSUS_WORD"] ?? "" });
  }
}
