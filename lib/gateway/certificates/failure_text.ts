import { errorCode, shortened, toCellError } from "../../base/mod.ts";
import { AcmeError } from "../acme/mod.ts";
import { challengeAdvice } from "./dns_challenge.ts";

/** Matches the errors for a name without a DNS address, which some authorities report as a failed connection. */
const NO_ADDRESS = /could not resolve|no such host|NXDOMAIN|no valid (?:A|IP)/i;

/** The types of errors with which a DNS challenge fails if its TXT record is not found. */
const NO_TEXT = ["dns", "unauthorized", "incorrectResponse"];

/**
 * Why an order has failed and what to do, in a sentence. The words of the authority follow in parentheses. `zone` is
 * the delegated name if the order has used the DNS challenge.
 */
export function failureText(error: unknown, host: string, authorityUrl: string, zone?: string): string {
  if (error instanceof AcmeError) return `${refusalText(error, host, authorityUrl, zone)} (${error.message})`;
  // Strip the advice for programmers that the runtime appends.
  const reason = toCellError(error).message.replace(/\.? For more information.*/s, "");
  const code = String(errorCode(error));
  const advice = /^CERT_(?:HAS_EXPIRED|NOT_YET_VALID)$/.test(code)
    ? `: check the clock of this node, which says ${new Date().toISOString().slice(0, 10)}`
    : /SELF_SIGNED|UNABLE_TO_(?:GET|VERIFY)/.test(code)
    ? ": if it is your own authority, name its root in acme_ca"
    : "";
  return `the authority at ${authorityUrl} cannot be reached${advice} (${shortened(reason, 200)})`;
}

function refusalText(
  { type, message, status, isRateLimit, isTemporary }: AcmeError,
  host: string,
  authorityUrl: string,
  zone: string | undefined,
): string {
  if (isRateLimit) return "a limit of the authority is reached: Cell orders again when it ends";
  if (type === "dns" && /SERVFAIL|DNSSEC|timed out/i.test(message)) {
    return `the name servers of ${host} fail: check them, and the domain's DNSSEC records`;
  }
  if (zone !== undefined && status === "invalid" && NO_TEXT.includes(type)) return challengeAdvice(host, zone);
  if (type === "connection" && /secondary validation/i.test(message)) {
    return "port 80 is closed to a part of the internet: open it to all countries";
  }
  if (type === "dns" || NO_ADDRESS.test(message)) {
    return `the name does not lead here: give ${host} an A or AAAA record with the address of a public node`;
  }
  if (type === "connection") {
    return `port 80 is closed at an address of ${host}: open it in the firewall, or correct the A and AAAA records`;
  }
  if (status === "invalid" && ["unauthorized", "incorrectResponse", "tls"].includes(type)) {
    return `the name does not lead here: another server answers at port 80 of ${host}, so check its A and AAAA records`;
  }
  if (type === "caa") return `a CAA record of ${host} forbids this authority`;
  if (type === "rejectedIdentifier") {
    return "the authority does not certify this name: use a domain of your own, or a name that ends in .internal";
  }
  if (type === "invalidContact" || type === "unsupportedContact") {
    return "the authority refuses the address in acme_email";
  }
  return `the authority at ${authorityUrl} ${isTemporary ? "is unavailable" : "has refused the order"}`;
}
