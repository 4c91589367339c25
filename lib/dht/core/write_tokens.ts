import { MINUTE } from "../../base/mod.ts";
import { type Binary, randomBinary } from "./binary_string.ts";
import { type Address, ipOf } from "./compact_address.ts";
import type { Cryptography } from "./dht_item.ts";
import type { Id } from "./xor_distance.ts";

/** The interval at which the token secret changes. A token from the previous secret is still valid (BEP 5). */
export const ROTATION_MS = 5 * MINUTE;
const SECRET_BYTES = 16;
const TOKEN_BYTES = 8;

/**
 * Issues and checks write tokens, which prove that a writer can receive at its source address. Each token is valid for
 * one key.
 */
export class WriteTokens {
  #period = -Infinity;
  #current: Binary = "";
  #previous: Binary = "";

  constructor(private readonly cryptography: Cryptography, private readonly random: () => number) {}

  issue(to: Address, target: Id, nowMs: number): Binary {
    this.#rotate(nowMs);
    return this.#token(this.#current, to, target);
  }

  isValid(token: Binary | undefined, from: Address, target: Id, nowMs: number): boolean {
    return token === this.issue(from, target, nowMs) || token === this.#token(this.#previous, from, target);
  }

  #token(secret: Binary, address: Address, target: Id): Binary {
    return this.cryptography.sha1(secret + ipOf(address) + target).slice(0, TOKEN_BYTES);
  }

  #rotate(nowMs: number): void {
    const period = Math.floor(nowMs / ROTATION_MS);
    if (period === this.#period) return;
    this.#previous = period === this.#period + 1 ? this.#current : randomBinary(SECRET_BYTES, this.random);
    this.#current = randomBinary(SECRET_BYTES, this.random);
    this.#period = period;
  }
}
