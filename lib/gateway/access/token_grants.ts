import { existsSync } from "node:fs";
import { SECOND, TokenBucket } from "../../base/mod.ts";
import { refusal } from "../error_response.ts";
import type { Grant } from "../grant.ts";
import { hashOfToken, idOfToken, readToken, tokenPath, type TokenRecord } from "./token_files.ts";

/** Streams of a token end so long after it was revoked. New requests are refused at once. */
const SWEEP_MS = 1 * SECOND;

interface UsedToken {
  readonly record: TokenRecord;
  readonly path: string;
  readonly grant: Grant;
  readonly bucket: TokenBucket;
  readonly ending: AbortController;
}

/** The rights and the rate limits of the tokens that this gateway has seen. */
export class TokenGrants {
  readonly #used = new Map<string, UsedToken>();

  constructor(stopping: AbortSignal) {
    const timer = setInterval(() => this.#used.forEach((token) => this.#holds(token)), SWEEP_MS).unref();
    stopping.addEventListener("abort", () => clearInterval(timer));
  }

  /** Counts one request. Throws UNAUTHENTICATED, and RESOURCE_EXHAUSTED above the token's rate. */
  use(text: string): Grant {
    const token = this.#find(text);
    if (token === undefined || !this.#holds(token)) {
      throw refusal("UNAUTHENTICATED", "the token is unknown to this node, revoked or expired");
    }
    if (token.bucket.take(performance.now())) return token.grant;
    const { id, rate } = token.record;
    const retryAfterMs = Math.ceil(SECOND / rate);
    throw refusal("RESOURCE_EXHAUSTED", `the rate of token ${id} is limited to ${rate} a second`, { retryAfterMs });
  }

  #find(text: string): UsedToken | undefined {
    const id = idOfToken(text);
    if (id === undefined) return undefined;
    const known = this.#used.get(id);
    const record = known?.record ?? readToken(id);
    if (record?.sha256 !== hashOfToken(text)) return undefined;
    if (known !== undefined) return known;
    const ending = new AbortController();
    const bucket = new TokenBucket(record.rate, record.rate, performance.now());
    const token = { record, path: tokenPath(id), grant: grantOf(record, ending.signal), bucket, ending };
    this.#used.set(id, token);
    return token;
  }

  /** Whether a token is still valid. If not, it is forgotten and its streams end. */
  #holds({ record, path, ending }: UsedToken): boolean {
    if (Date.now() < (record.expiresAtMs ?? Infinity) && existsSync(path)) return true;
    this.#used.delete(record.id);
    ending.abort();
    return false;
  }
}

function grantOf({ services, observes }: TokenRecord, revoked: AbortSignal): Grant {
  const mayCall = (service: string): boolean => services.includes(service) || services.includes("*");
  return { observes, mayCall, maySee: (service) => observes && (services.length === 0 || mayCall(service)), revoked };
}
