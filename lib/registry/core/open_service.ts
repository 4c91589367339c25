import type { History } from "./author_history.ts";
import { type PublishedRelease, releasesOf } from "./author_releases.ts";
import { type PublicKey, shortKey, type Vouch } from "./registry_record.ts";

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
  const vouches = lines.flatMap(({ record }) => "vouch" in record ? record.vouch ?? [] : []);
  return new Map(vouches.filter((one) => one.service === service).map((one) => [one.host, one]));
}

/** A vouch for `durationMs` from now. With 0 it ends in 1970, so that a caller whose clock is behind drops the host too. */
export function vouchFor(service: string, host: PublicKey, durationMs: number, nowMs: number): Vouch {
  return { service, host, until: new Date(durationMs === 0 ? 0 : nowMs + durationMs).toISOString() };
}

/** A vouch as a sentence for its signers. */
export function vouchText({ service, host, until }: Vouch): string {
  return Date.parse(until) === 0
    ? `${shortKey(host)} may no longer answer for ${service}`
    : `${shortKey(host)} may answer for ${service} until ${until}`;
}
