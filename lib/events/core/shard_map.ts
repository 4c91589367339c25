import { hashText, mixBits } from "../../base/mod.ts";
import type { Handling } from "../../schema/mod.ts";
import { SHARDS } from "./event_limits.ts";
import type { KnownHandler } from "./handler_registry.ts";
import type { Consumer } from "./outbound_peer_channels.ts";
import { isLargeEnough } from "./consumer_score.ts";

/** The shard of a key. */
export function shardOf(key: string): number {
  return hashText(key) % SHARDS;
}

/**
 * The two groups of instances. A canary release ("trial") gets the first shards, in proportion to its share; the other
 * releases ("usual") get the rest.
 */
export type Side = "trial" | "usual";

/**
 * Assigns each shard of an event handler's keys to the instance that handles it. Nodes that have received the same
 * reports about instances compute the same map.
 */
export class ShardMap {
  /** The consumers whose nodes have enough cores and memory for the handler. */
  readonly consumers: readonly Consumer[];
  /** A fingerprint that is equal for maps that assign every shard to the same owner. */
  readonly signature: string;
  readonly #sides: { readonly [side in Side]: readonly Consumer[] };
  readonly #trialShards: number;
  readonly #byId: Map<string, { consumer: Consumer; hash: number; moved: Map<number, string> }>;
  readonly #variants: KnownHandler["variants"];

  constructor(consumers: readonly Consumer[], needs: Handling["needs"], variants: KnownHandler["variants"] = []) {
    this.consumers = consumers.filter(({ resources }) => isLargeEnough(resources, needs));
    const trial = this.consumers.filter(({ instance }) => instance.share !== null);
    const usual = this.consumers.filter(({ instance }) => instance.share === null);
    this.#sides = { trial, usual };
    const share = usual.length === 0 ? 1 : Math.max(0, ...trial.map(({ instance }) => instance.share!));
    this.#trialShards = Math.ceil(share * SHARDS);
    this.#byId = new Map(this.consumers.map((consumer) => [
      consumer.id,
      { consumer, hash: hashText(consumer.id), moved: new Map(consumer.moved.map(({ shard, to }) => [shard, to])) },
    ]));
    const isKeyTheValue = variants.every(({ options: { shardBy, ranges } }) =>
      ranges === undefined && shardBy === variants[0]!.options.shardBy
    );
    this.#variants = isKeyTheValue && trial.length > 0 && usual.length > 0 ? variants : [];
    this.signature = JSON.stringify([
      this.consumers.map(({ id, instance, moved }) => [id, instance.share, moved]),
      this.#variants.map(({ options, isCandidate }) => [options.only, isCandidate]),
    ]);
  }

  consumer(id: string): Consumer | undefined {
    return this.#byId.get(id)?.consumer;
  }

  sideOf(shard: number): Side {
    return shard < this.#trialShards ? "trial" : "usual";
  }

  consumersOn(side: Side): readonly Consumer[] {
    return this.#sides[side];
  }

  /**
   * Returns the owner of a key's shard. If the option `only` admits the key on just one `Side`, the owner is from that
   * side.
   */
  ownerOfKey(key: string): Consumer | undefined {
    const wanting = this.#variants.filter(({ options }) => options.only?.includes(key) ?? true);
    const sides = new Set(wanting.map(({ isCandidate }): Side => (isCandidate ? "trial" : "usual")));
    return this.ownerOf(shardOf(key), sides.size === 1 ? [...sides][0] : undefined);
  }

  /**
   * Returns the consumer that owns a shard. That is the winner of a rendezvous hash (Thaler and Ravishankar 1998),
   * unless a slow owner has passed the shard on to another consumer.
   */
  ownerOf(shard: number, on: Side = this.sideOf(shard)): Consumer | undefined {
    const side = this.#sides[on];
    const salt = mixBits(shard + 1);
    let owner: Consumer | undefined;
    let best = -1;
    for (const consumer of side) {
      const rank = mixBits(this.#byId.get(consumer.id)!.hash ^ salt);
      if (rank > best) {
        owner = consumer;
        best = rank;
      }
    }
    const passed: Consumer[] = [];
    while (owner !== undefined && !passed.includes(owner)) {
      passed.push(owner);
      const next = this.consumer(this.#byId.get(owner.id)!.moved.get(shard) ?? "");
      if (next !== undefined && side.includes(next)) owner = next;
    }
    return owner;
  }
}
