import { hashText, mixBits } from "../../base/mod.ts";
import type { Handling } from "../../schema/mod.ts";
import { SHARDS } from "./event_limits.ts";
import type { KnownHandler } from "./handler_book.ts";
import type { Seat } from "./line_table.ts";
import { isLargeEnough } from "./seat_score.ts";

/** The shard of a key. */
export function shardOf(key: string): number {
  return hashText(key) % SHARDS;
}

/** A release on trial has the first shards, as many as its share says; the other releases have the rest. */
export type Side = "trial" | "usual";

/** The holder of each shard of one handler. Nodes that have the same reports compute the same map. */
export class ShardMap {
  /** The seats on nodes that are large enough. */
  readonly seats: readonly Seat[];
  /** Equal for maps that give every shard to the same holder. */
  readonly signature: string;
  readonly #sides: { readonly [side in Side]: readonly Seat[] };
  readonly #trialShards: number;
  readonly #byId: Map<string, { seat: Seat; hash: number; moved: Map<number, string> }>;
  readonly #variants: KnownHandler["variants"];

  constructor(seats: readonly Seat[], needs: Handling["needs"], variants: KnownHandler["variants"] = []) {
    this.seats = seats.filter(({ room }) => isLargeEnough(room, needs));
    const trial = this.seats.filter(({ instance }) => instance.share !== null);
    const usual = this.seats.filter(({ instance }) => instance.share === null);
    this.#sides = { trial, usual };
    const share = usual.length === 0 ? 1 : Math.max(0, ...trial.map(({ instance }) => instance.share!));
    this.#trialShards = Math.ceil(share * SHARDS);
    this.#byId = new Map(this.seats.map((seat) => [
      seat.id,
      { seat, hash: hashText(seat.id), moved: new Map(seat.moved.map(({ shard, to }) => [shard, to])) },
    ]));
    const isKeyTheValue = variants.every(({ options: { shardBy, ranges } }) =>
      ranges === undefined && shardBy === variants[0]!.options.shardBy
    );
    this.#variants = isKeyTheValue && trial.length > 0 && usual.length > 0 ? variants : [];
    this.signature = JSON.stringify([
      this.seats.map(({ id, instance, moved }) => [id, instance.share, moved]),
      this.#variants.map(({ options, isCandidate }) => [options.only, isCandidate]),
    ]);
  }

  seat(id: string): Seat | undefined {
    return this.#byId.get(id)?.seat;
  }

  sideOf(shard: number): Side {
    return shard < this.#trialShards ? "trial" : "usual";
  }

  seatsOn(side: Side): readonly Seat[] {
    return this.#sides[side];
  }

  /** The holder of a key's shard. A key that `only` gives to one side of a trial stays on that side. */
  holderOfKey(key: string): Seat | undefined {
    const wanting = this.#variants.filter(({ options }) => options.only?.includes(key) ?? true);
    const sides = new Set(wanting.map(({ isCandidate }): Side => (isCandidate ? "trial" : "usual")));
    return this.holderOf(shardOf(key), sides.size === 1 ? [...sides][0] : undefined);
  }

  /** The winner of the rendezvous hash (Thaler and Ravishankar 1998), or the seat to which slow holders have passed the shard. */
  holderOf(shard: number, on: Side = this.sideOf(shard)): Seat | undefined {
    const side = this.#sides[on];
    const salt = mixBits(shard + 1);
    let holder: Seat | undefined;
    let best = -1;
    for (const seat of side) {
      const rank = mixBits(this.#byId.get(seat.id)!.hash ^ salt);
      if (rank > best) [holder, best] = [seat, rank];
    }
    const passed: Seat[] = [];
    while (holder !== undefined && !passed.includes(holder)) {
      passed.push(holder);
      const next = this.seat(this.#byId.get(holder.id)!.moved.get(shard) ?? "");
      if (next !== undefined && side.includes(next)) holder = next;
    }
    return holder;
  }
}
