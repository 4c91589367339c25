import { isUtf8 } from "node:buffer";
import { timingSafeEqual } from "node:crypto";
import { failureMark, KeyedBuckets, LineQuota, MINUTE } from "../../base/mod.ts";
import { networkOf } from "../../net/tls/mod.ts";
import { PASSWORD_CHALLENGE } from "../proxy_protocol/mod.ts";
import type { GuardAnswer, SiteGuard, Visitor } from "./site_guard.ts";

/** The wrong passwords that an IPv4 address or a /64 of IPv6 may send at once. */
export const GUESSES_MAX = 10;
/** The time after which it may send one more. */
const GUESS_SECONDS = 5;
const CLIENTS_MAX = 10_000;

/** The header tells this answer from the 204 of a program without a guard. */
const RIGHT: GuardAnswer = { status: 204, text: "", headers: ["www-authenticate", PASSWORD_CHALLENGE] };
const WRONG: GuardAnswer = {
  status: 401,
  text: "401 Unauthorized\n",
  headers: ["www-authenticate", PASSWORD_CHALLENGE],
};
const LIMITED: GuardAnswer = {
  status: 429,
  text: "429 Too Many Requests\n",
  headers: ["retry-after", `${GUESS_SECONDS}`],
};
const CLOSED: GuardAnswer = {
  status: 503,
  text: "503 Service Unavailable\n",
  headers: failureMark("the secret with its password is missing, or the gateway did not know of the password"),
};

/** Enforces `[cell.http] password` for one instance. */
export class PasswordGuard implements SiteGuard {
  readonly refusal = { code: "UNAUTHENTICATED", message: "this site needs its password" } as const;
  readonly #digest: Uint8Array | undefined;
  readonly #guesses = new KeyedBuckets(1 / GUESS_SECONDS, GUESSES_MAX, CLIENTS_MAX);
  readonly #logQuota = new LineQuota(1, MINUTE);

  /** `password` is the value of the secret `name`. A missing or empty one closes the site. */
  constructor(name: string, password: string | undefined, private readonly log: (line: string) => void) {
    if (password) this.#digest = digestOf(Buffer.from(password));
    else log(`warn: the site is closed, because its password, the secret ${name}, is missing or empty`);
  }

  answerTo({ proof, address }: Visitor): GuardAnswer | undefined {
    const nowMs = performance.now();
    if (proof === undefined && this.#logQuota.take(nowMs) !== undefined) {
      this.log(
        "warn: refused a request from a gateway or service that does not know of the password. Upgrade its node",
      );
    }
    if (proof === undefined || this.#digest === undefined) return CLOSED;
    // The limit holds for the right password too. Otherwise each guess would still get its answer.
    const guesses = this.#guesses.of(networkOf(address), nowMs);
    if (!guesses.hasToken(nowMs)) return LIMITED;
    const [kind, base64 = ""] = proof.split(" ");
    const credentials = Buffer.from(base64, "base64");
    const colon = credentials.indexOf(":");
    if (colon !== -1 && timingSafeEqual(digestOf(credentials.subarray(colon + 1)), this.#digest)) {
      return kind === "check" ? RIGHT : undefined;
    }
    guesses.take(nowMs);
    return WRONG;
  }
}

/** Digests have one length, so the time of a comparison does not tell the password's. */
function digestOf(password: Buffer): Uint8Array {
  // Some clients send Latin-1, whatever the challenge asks for.
  return Bun.CryptoHasher.hash("sha256", isUtf8(password) ? password : password.toString("latin1"));
}
