import type { History } from "./author_history.ts";
import { type PublishedRelease, releasesOf } from "./author_releases.ts";
import type { PublicKey, Vouch } from "./registry_record.ts";

/** The open releases of a service that are not withdrawn, oldest first. */
export function openReleasesOf(history: History, service: string): PublishedRelease[] {
  return releasesOf(history, service).filter(({ open, withdrawal }) => open !== undefined && withdrawal === undefined);
}

/** The hosts for which the author vouches now. */
export function vouchedHostsOf(history: History, service: string, nowMs: number): PublicKey[] {
  const vouches = [...latestVouchesOf(history, service).values()];
  return vouches.filter(({ until }) => Date.parse(until) > nowMs).map(({ host }) => host);
}

/** The latest vouch for each host of a service, even if it has expired. */
export function latestVouchesOf({ lines }: History, service: string): Map<PublicKey, Vouch> {
  const vouches = lines.flatMap(({ record }) => record.kind === "alive" ? record.vouch ?? [] : []);
  return new Map(vouches.filter((one) => one.service === service).map((one) => [one.host, one]));
}
