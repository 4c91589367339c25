/** Random choices that depend only on a text. The program is deployed, so it imports nothing from `lib`. */
export class Dice {
  #throws = 0;

  constructor(private readonly seed: string) {}

  below(limit: number): number {
    return Number(BigInt(Bun.hash(`${this.seed} ${this.#throws++}`)) % BigInt(limit));
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)]!;
  }

  /** Returns no bytes, a few, or several of Cell's blocks. */
  bytes(): Buffer {
    return Buffer.alloc(this.below(this.pick([1, 100, 100, 5000, 300_000])), `${this.below(1e9)},`);
  }
}
