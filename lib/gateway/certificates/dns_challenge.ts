/** The names and values of the DNS challenge (RFC 8555, 8.4), which the public nodes answer in their delegated name. */
import { Resolver } from "node:dns/promises";
import { SECOND } from "../../base/mod.ts";
import type { RecordStore } from "./record_store.ts";

/** The maximum number of values in an answer. So many fit in the 4,096 bytes that Let's Encrypt reads. */
const VALUES_MAX = 32;
/** A SHA-256 digest in base64url. The answer to an HTTP challenge has a dot instead. */
const VALUE = /^[\w-]{43}$/;
const LOOKUP = { timeout: 2 * SECOND, tries: 2 };

/** The name at which an authority looks for a host's TXT record. A wildcard has that of its base name. */
export function challengeName(host: string): string {
  return `_acme-challenge.${host.replace(/^\*\./, "")}`;
}

/** The value of the TXT record for a key authorization. */
export function challengeValue(keyAuthorization: string): string {
  return Bun.SHA256.hash(keyAuthorization, "base64url");
}

/** Whether the value of a `challenge` record belongs to a DNS challenge. */
export function isChallengeValue(value: string): boolean {
  return VALUE.test(value);
}

/**
 * The values of the open DNS challenges, the newest first. They are served at every name of the zone, because a CNAME
 * may lead to any of them. An authority ignores the values of other orders.
 */
export function openValues(store: RecordStore): string[] {
  const records = store.all("challenge").filter(({ value }) => isChallengeValue(value))
    .sort((one, other) => other.version.localeCompare(one.version));
  return [...new Set(records.map(({ value }) => value))].slice(0, VALUES_MAX);
}

/** Asks this machine's resolver for TXT records. Throws if the name has none, or if no answer comes. */
export async function lookUpTexts(name: string): Promise<string[]> {
  return (await new Resolver(LOOKUP).resolveTxt(name)).map((parts) => parts.join(""));
}

/** What to do if a host's challenge does not lead to the public nodes of `zone`. */
export function challengeAdvice(host: string, zone: string): string {
  const name = challengeName(host);
  const check = `cell domains delegate ${zone}`;
  const advice = name.endsWith(`.${zone}`)
    ? `check the NS records and port 53 with ${check}`
    : `add the DNS record "${name}. CNAME ${challengeName(zone)}.". If it exists, run ${check}`;
  return `${name} does not lead here: ${advice}. Then run cell domains renew '${host}'`;
}
