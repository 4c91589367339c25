import { CellError, MINUTE } from "../../base/mod.ts";
import {
  createToken,
  FINGERPRINT_BYTES,
  parseToken,
  redeem,
  redemptionError,
  tokenIdOf,
  type TokenOptions,
  type TokenRecord,
} from "../../net/identity/mod.ts";
import type { IssuedToken, OpenToken, TokenRequest } from "../../service/agent_api/mod.ts";
import type { ClusterFile, StoredToken } from "../persistence/mod.ts";

/** The maximum number of tokens that are valid at the same time. */
export const TOKENS_MAX = 64;
/**
 * The number of recently used-up or expired tokens that are remembered, so that a machine that presents one gets a
 * precise error.
 */
export const SPENT_MAX = 64;

const TTL_MS_DEFAULT = 60 * MINUTE;
const USES_DEFAULT = 1;

/** The cluster and the addresses that a new token points to. */
export type TokenTarget = Pick<TokenOptions, "fingerprint" | "node" | "addresses">;

/** Creates, lists, revokes and redeems this node's join tokens. A valid token admits any machine to the cluster. */
export class Tokens {
  /** `seekKeyOf` derives, from a token's secret, the key that encrypts a joining machine's LAN search. */
  constructor(
    private readonly file: ClusterFile,
    private readonly seekKeyOf: (secret: Uint8Array) => Uint8Array,
  ) {}

  /** The tokens that can be used now. */
  open(): OpenToken[] {
    return this.#usable().map(({ id, expiresAtMs, usesLeft }) => ({ id, expiresAt: new Date(expiresAtMs), usesLeft }));
  }

  /** Returns the key of each valid token with which joining machines encrypt their LAN search. */
  seekKeys(): { readonly id: string; readonly key: Uint8Array }[] {
    return this.#usable().map(({ id, seekKey }) => ({ id, key: Buffer.from(seekKey, "base64") }));
  }

  /** Throws the error that `create` would throw, without creating a token. */
  assertCanCreate(request: TokenRequest): void {
    this.#assertCanCreate();
    // Validate the request by building a throwaway token.
    this.#make(request, { fingerprint: new Uint8Array(FINGERPRINT_BYTES), addresses: [] });
  }

  /**
   * Creates a token. Throws INVALID_ARGUMENT if the request is out of range, and RESOURCE_EXHAUSTED if there are too
   * many tokens.
   */
  create(request: TokenRequest, target: TokenTarget): IssuedToken {
    this.#assertCanCreate();
    const { text, record } = this.#make(request, target);
    const seekKey = this.seekKeyOf(parseToken(text).secret).toBase64();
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

  /** Revokes a token. Throws NOT_FOUND. */
  revoke(id: string): void {
    if (!this.#usable().some((token) => token.id === id)) {
      throw new CellError(
        "NOT_FOUND",
        `revoking token ${id.slice(0, 64)}: there is none that can be used. See cell token ls.`,
      );
    }
    this.file.update({ tokens: this.file.memory.tokens.filter((token) => token.id !== id) });
  }

  /** Revokes all valid tokens. */
  revokeAll(): void {
    if (this.#usable().length > 0) this.file.update({ tokens: this.#spent() });
  }

  /** Throws PERMISSION_DENIED, with the reason, unless `secret` belongs to a valid token. */
  assertRight(secret: Uint8Array): void {
    this.#redeemed(secret);
  }

  /**
   * Durably consumes one use of the token with this secret. Call it before admitting the machine. Throws like
   * `assertRight`.
   */
  redeem(secret: Uint8Array): void {
    const { stored, usesLeft } = this.#redeemed(secret);
    this.file.update({
      tokens: this.file.memory.tokens.map((token) => token === stored ? { ...token, usesLeft } : token),
    });
  }

  /** Returns the token with this secret, and the uses that would remain after one more. */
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
  return { id, secretHash: secretHash.toBase64(), expiresAtMs, usesLeft };
}

function recordOf({ id, secretHash, expiresAtMs, usesLeft }: StoredToken): TokenRecord {
  return { id, secretHash: Buffer.from(secretHash, "base64"), expiresAtMs, usesLeft };
}
