import type { History } from "./author_history.ts";
import { type PublishedRelease, releasesOf } from "./author_releases.ts";
import type { PublicKey, Vouch } from "./registry_record.ts";

/** The open releases of a service that are not withdrawn, oldest first. */
export function openReleasesOf(history: History, service: string): PublishedRelease[] {
  return releasesOf(history, service).filter(({ open, withdrawal }) => open !== undefined && withdrawal === undefined);
}

/** The hosts for which the author vouches now. */
export function vouchedHostsOf(history: History, service: string, nowMs: number): PublicKey[] {
  const latest = new Map(vouchesIn(history).filter((one) => one.service === service).map((one) => [one.host, one]));
  return [...latest.values()].filter(({ until }) => Date.parse(until) > nowMs).map(({ host }) => host);
}

function vouchesIn({ lines }: History): Vouch[] {
  return lines.flatMap(({ record }) => record.kind === "alive" ? record.vouch ?? [] : []);
}

/** The latest vouch for each host of a service, ended ones included. */
export function vouchesOf(history: History, service: string): Vouch[] {
  return [
    ...new Map(vouchesIn(history).filter((one) => one.service === service).map((one) => [one.host, one])).values(),
  ];
}
