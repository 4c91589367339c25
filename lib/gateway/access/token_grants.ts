import { statSync } from "node:fs";
import { orElse, repeatAligned, SECOND, TokenBucket } from "../../base/mod.ts";
import { refusal } from "../http_mapping/mod.ts";
import type { Grant } from "./request_permissions.ts";
import { hashOfToken, idOfToken, readToken, tokenPath, type TokenRecord } from "./token_files.ts";

/** How often tokens are checked in order to end the streams of revoked ones. New requests are refused at once. */
const SWEEP_MS = 1 * SECOND;

interface UsedToken {
  readonly record: TokenRecord;
  readonly path: string;
  /** The `stampOf` of the file that `record` was read from. */
  readonly stamp: string | undefined;
  readonly grant: Grant;
  readonly bucket: TokenBucket;
  readonly ending: AbortController;
}

/** The rights and the rate limits of the tokens that this gateway has seen. */
export class TokenGrants {
  readonly #used = new Map<string, UsedToken>();

  constructor(ended: AbortSignal) {
    repeatAligned(SWEEP_MS, ended, () => this.#used.forEach((token) => this.#holds(token)));
  }

  /**
   * Validates a token, counts one request against its rate limit, and returns its rights. Throws UNAUTHENTICATED, and
   * RESOURCE_EXHAUSTED above the limit.
   */
  use(text: string): Grant {
    const token = this.#find(text);
    if (token === undefined) {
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
    if (known !== undefined && this.#holds(known)) return known.record.sha256 === hashOfToken(text) ? known : undefined;
    const path = tokenPath(id);
    // Stat the file before reading it, so that a file replaced in between is read again at the next request.
    const stamp = stampOf(path);
    const record = readToken(id);
    if (record?.sha256 !== hashOfToken(text)) return undefined;
    const ending = new AbortController();
    const bucket = new TokenBucket(record.rate, record.rate, performance.now());
    const token = { record, path, stamp, grant: grantOf(record, ending.signal), bucket, ending };
    this.#used.set(id, token);
    return this.#holds(token) ? token : undefined;
  }

  /** Whether a token is still valid. If not, it is forgotten and its streams end. */
  #holds({ record, path, stamp, ending }: UsedToken): boolean {
    if (Date.now() < (record.expiresAtMs ?? Infinity) && stamp !== undefined && stampOf(path) === stamp) return true;
    this.#used.delete(record.id);
    ending.abort();
    return false;
  }
}

/** Returns a value that changes when a file is replaced, since a revoked token may be added again with other terms. */
function stampOf(path: string): string | undefined {
  const stats = orElse(() => statSync(path), undefined);
  return stats && `${stats.ino} ${stats.ctimeMs} ${stats.size}`;
}

function grantOf({ services, observes, sees }: TokenRecord, revoked: AbortSignal): Grant {
  const mayCall = (service: string): boolean => services.includes(service) || services.includes("*");
  const maySee = (service: string): boolean =>
    sees?.includes(service) ?? (observes && (services.length === 0 || mayCall(service)));
  const callLimit = `its token ${services.length === 0 ? "only observes" : `is for ${services.join(", ")}`}`;
  return { observes: observes || sees !== undefined, mayCall, maySee, callLimit, revoked };
}
