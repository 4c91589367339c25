import { CellError, MINUTE } from "../../base/mod.ts";
import {
  createToken,
  parseToken,
  redeem,
  redemptionError,
  tokenIdOf,
  type TokenRecord,
} from "../../net/identity/mod.ts";
import type { IssuedToken, OpenToken, TokenRequest } from "../../service/agent_api/mod.ts";
import type { ClusterFile, StoredToken } from "../persistence/mod.ts";

/** Tokens that can be used at the same time. */
export const TOKENS_MAX = 64;
/** The newest used-up and expired tokens are remembered, so that a machine which shows one hears what is wrong with it. */
export const SPENT_MAX = 64;

const TTL_MS_DEFAULT = 60 * MINUTE;
const USES_DEFAULT = 1;
/** SHA-256. */
const FINGERPRINT_BYTES = 32;

/** The cluster and the addresses in a new token. */
export interface TokenTarget {
  /** Of the founder's key. */
  readonly fingerprint: Uint8Array;
  /** This node, in a cluster with several roots. */
  readonly node?: string | undefined;
  /** HOST:PORT where joining nodes are answered. */
  readonly addresses: readonly string[];
}

/** The join tokens of this node: whoever shows one becomes a member. */
export class Tokens {
  /** `seekKeyOf` makes from a secret what a joining node seals its questions on the LAN with. */
  constructor(
    private readonly file: ClusterFile,
    private readonly seekKeyOf: (secret: Uint8Array) => Uint8Array,
  ) {}

  /** The tokens that can be used now. */
  open(): OpenToken[] {
    return this.#usable().map(({ id, expiresAtMs, usesLeft }) => ({ id, expiresAt: new Date(expiresAtMs), usesLeft }));
  }

  /** The keys with which machines that look for this cluster seal their questions. */
  seekKeys(): { readonly id: string; readonly key: Uint8Array }[] {
    return this.#usable().map(({ id, seekKey }) => ({ id, key: Buffer.from(seekKey, "base64") }));
  }

  /** Throws what `create` would. */
  assertCanCreate(request: TokenRequest): void {
    this.#assertCanCreate();
    // One that nobody gets: whether it can be made is known by making it.
    this.#make(request, { fingerprint: new Uint8Array(FINGERPRINT_BYTES), addresses: [] });
  }

  /** Makes a token. Throws INVALID_ARGUMENT beyond its bounds, RESOURCE_EXHAUSTED when there are too many. */
  create(request: TokenRequest, target: TokenTarget): IssuedToken {
    this.#assertCanCreate();
    const { text, record } = this.#make(request, target);
    const seekKey = base64(this.seekKeyOf(parseToken(text).secret));
    this.file.update({
      tokens: [...this.#spent().slice(-SPENT_MAX), ...this.#usable(), { ...storedOf(record), seekKey }],
    });
    const { id, expiresAtMs, usesLeft: uses } = record;
    return { token: text, id, expiresAt: new Date(expiresAtMs), uses, addresses: [...target.addresses] };
  }

  #make({ ttlMs = TTL_MS_DEFAULT, uses = USES_DEFAULT }: TokenRequest, target: TokenTarget) {
    return createToken({ ...target, lifetimeMs: ttlMs, uses }, Date.now());
  }

  #assertCanCreate(): void {
    if (this.#usable().length >= TOKENS_MAX) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `making a token: ${TOKENS_MAX} can be used already. Revoke some (cell token ls, cell token revoke ID).`,
      );
    }
  }

  /** Makes a token worthless. Throws NOT_FOUND. */
  revoke(id: string): void {
    if (!this.#usable().some((token) => token.id === id)) {
      throw new CellError(
        "NOT_FOUND",
        `revoking token ${id.slice(0, 64)}: there is none that can be used. See cell token ls.`,
      );
    }
    this.file.update({ tokens: this.file.memory.tokens.filter((token) => token.id !== id) });
  }

  /** Makes all tokens worthless. */
  revokeAll(): void {
    if (this.#usable().length > 0) this.file.update({ tokens: this.#spent() });
  }

  /** Throws PERMISSION_DENIED, saying why, for the secret of a token that admits nobody. */
  assertRight(secret: Uint8Array): void {
    this.#redeemed(secret);
  }

  /** Takes one use of the token that `secret` is of; durably, before the machine is let in. Throws as `assertRight` does. */
  redeem(secret: Uint8Array): void {
    const { stored, usesLeft } = this.#redeemed(secret);
    this.file.update({
      tokens: this.file.memory.tokens.map((token) => token === stored ? { ...token, usesLeft } : token),
    });
  }

  /** A token, and what is left of it after one more use. */
  #redeemed(secret: Uint8Array): { readonly stored: StoredToken; readonly usesLeft: number } {
    const id = tokenIdOf(secret);
    const stored = this.file.memory.tokens.find((token) => token.id === id);
    if (stored === undefined) throw redemptionError("wrong");
    const redeemed = redeem(recordOf(stored), secret, Date.now());
    if (redeemed.outcome !== "ok") throw redemptionError(redeemed.outcome);
    return { stored, usesLeft: redeemed.record.usesLeft };
  }

  #usable(): StoredToken[] {
    return this.file.memory.tokens.filter((token) => this.#isUsable(token));
  }

  #spent(): StoredToken[] {
    return this.file.memory.tokens.filter((token) => !this.#isUsable(token));
  }

  #isUsable({ expiresAtMs, usesLeft }: StoredToken): boolean {
    return expiresAtMs > Date.now() && usesLeft > 0;
  }
}

function storedOf({ id, secretHash, expiresAtMs, usesLeft }: TokenRecord): Omit<StoredToken, "seekKey"> {
  return { id, secretHash: base64(secretHash), expiresAtMs, usesLeft };
}

function recordOf({ id, secretHash, expiresAtMs, usesLeft }: StoredToken): TokenRecord {
  return { id, secretHash: Buffer.from(secretHash, "base64"), expiresAtMs, usesLeft };
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64");
}
