import { failureMark, LineQuota, MINUTE } from "../../base/mod.ts";
import { AddressRanges } from "../http_settings/mod.ts";
import type { GuardAnswer, SiteGuard, Visitor } from "./site_guard.ts";

const OUTSIDE: GuardAnswer = { status: 404, text: "404 Not Found\n" };
const UNCHECKED: GuardAnswer = {
  status: 503,
  text: "503 Service Unavailable\n",
  headers: failureMark("the gateway did not know of allow_from"),
};

/**
 * Enforces `[cell.http] allow_from` for one instance. The gateway has checked the address before, but its list may be
 * an earlier one, and a gateway that does not know the key would let a cache in front of it keep the answer.
 */
export class AddressGuard implements SiteGuard {
  readonly refusal = { code: "NOT_FOUND", message: "there is nothing at this address" } as const;
  readonly #allowed: AddressRanges;
  readonly #logQuota = new LineQuota(1, MINUTE);

  constructor(allowFrom: readonly string[], private readonly log: (line: string) => void) {
    this.#allowed = new AddressRanges(allowFrom);
  }

  answerTo({ address, isAddressChecked }: Visitor): GuardAnswer | undefined {
    if (!this.#allowed.has(address)) return OUTSIDE;
    if (isAddressChecked) return undefined;
    if (this.#logQuota.take(performance.now()) !== undefined) {
      this.log("warn: refused a request from a gateway or service that does not know of allow_from. Upgrade its node");
    }
    return UNCHECKED;
  }
}
