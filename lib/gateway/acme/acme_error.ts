import { shortened } from "../../base/mod.ts";

const DETAIL_LENGTH_MAX = 300;
/** Matches a challenge's path, which is removed from messages because it is long and of no use to a user. */
const CHALLENGE_PATH = /\/\.well-known\/acme-challenge\/[\w-]+/g;

/** The authority has refused a request, or has declared an order invalid (RFC 8555, 6.7). The message is the authority's. */
export class AcmeError extends Error {
  /** The last part of the problem's URN, such as "rateLimited"; empty if the answer has none. */
  readonly type: string;

  /** `status` is that of the HTTP response, or "invalid" for a problem inside an order or a challenge. */
  constructor(problem: unknown, readonly status: number | "invalid", readonly retryAfterMs?: number) {
    const { type, detail } = Object(problem) as { type?: unknown; detail?: unknown };
    const text = typeof detail === "string" ? detail : `status ${status}`;
    super(shortened(text.replace(CHALLENGE_PATH, "/").replace(/[\s\p{Cc}]+/gu, " ").toWellFormed(), DETAIL_LENGTH_MAX));
    this.type = typeof type === "string" ? type.split(":").at(-1)! : "";
  }

  /** Whether a rate limit was hit. Excludes the 503 "rateLimited" that Let's Encrypt sends when it is only busy. */
  get isRateLimit(): boolean {
    return (this.type === "rateLimited" && this.status !== 503) || this.status === 429;
  }

  /** Whether the same request may succeed later. */
  get isTemporary(): boolean {
    return this.status !== "invalid" &&
      (this.status >= 500 || this.isRateLimit || this.type === "badNonce" || this.type === "orderNotReady");
  }
}
