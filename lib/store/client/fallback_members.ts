import { createClient, type RpcClient } from "../../rpc/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { Directory, Endpoint } from "../../rpc/routing/mod.ts";
import { chooseDirectory, plainStoreAnswer, stagedStoreArguments } from "../../service/mod.ts";
import { currentStage } from "../../host/home/mod.ts";

/** The number of members asked in parallel. If one of the two hangs, the other answers. */
const ASKED_AT_ONCE = 2;

/** A target for store calls: a single member, or the service's client, which chooses a member. */
export interface MemberCalls {
  call(method: string, args: readonly unknown[], options?: { timeoutMs?: number }): Promise<unknown>;
}

/**
 * Direct connections to individual store members. They are needed because the service's client sends all calls to the
 * nearest instance, even if it hangs.
 */
export class FallbackMembers {
  readonly #directory: Directory;
  readonly #clients = new Map<string, Promise<RpcClient>>();
  readonly #stage = currentStage();
  #nextIndex = 0;

  constructor(private readonly schema: Schema, private readonly caller: { readonly callerService?: string }) {
    this.#directory = chooseDirectory(schema.name, "auto");
  }

  /** Returns the next members to ask, rotating through all members. */
  async next(): Promise<readonly MemberCalls[]> {
    // The nearest member has already been asked, so sort it last.
    const endpoints = (await this.#directory.list(this.schema.name)).toSorted((a, b) => b.distance - a.distance);
    const count = Math.min(ASKED_AT_ONCE, endpoints.length);
    return Array.from({ length: count }, () => this.#callsOf(endpoints[this.#nextIndex++ % endpoints.length]!));
  }

  /** Closes the connections without waiting for pending connects, which may hang. */
  close(): void {
    this.#directory.close?.();
    for (const client of this.#clients.values()) void client.then((connected) => connected.close(), () => {});
  }

  #callsOf(endpoint: Endpoint): MemberCalls {
    return {
      call: async (method, args, options) => {
        const client = await this.#clientOf(endpoint);
        const stage = this.#stage;
        if (stage === undefined) return await client.call(method, args, options);
        return plainStoreAnswer(await client.call(method, stagedStoreArguments(method, args, stage), options), stage);
      },
    };
  }

  #clientOf(endpoint: Endpoint): Promise<RpcClient> {
    const key = `${endpoint.id} ${endpoint.place}`;
    return this.#clients.getOrInsertComputed(key, () => this.#connect(endpoint, () => this.#clients.delete(key)));
  }

  async #connect(endpoint: Endpoint, onEnd: () => void): Promise<RpcClient> {
    try {
      const options = { ...this.caller, schema: this.schema, service: this.schema.name, onDraining: onEnd };
      const client = createClient(await endpoint.dial("auto"), options);
      void client.closed.then(onEnd);
      return client;
    } catch (error) {
      onEnd();
      throw error;
    }
  }
}
