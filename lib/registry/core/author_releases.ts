import type { History } from "./author_history.ts";
import type { PublicKey, ReleaseRecord, WithdrawRecord } from "./registry_record.ts";

/** A release record, with its author and its withdrawal, if any. */
export interface PublishedRelease extends ReleaseRecord {
  readonly authority: PublicKey;
  readonly withdrawal: WithdrawRecord | undefined;
}

/** Returns the releases of each of an author's services, oldest first. */
export function releasesByService({ authority, lines }: History): Map<string, PublishedRelease[]> {
  const services = new Map<string, PublishedRelease[]>();
  for (const { record } of lines) {
    if (record.kind !== "release" && record.kind !== "withdraw") continue;
    const releases = services.getOrInsert(record.service, []);
    const index = record.release - 1;
    releases[index] = record.kind === "release"
      ? { ...record, authority, withdrawal: undefined }
      : { ...releases[index]!, withdrawal: record };
  }
  return services;
}

/** The releases of one service, withdrawn ones included. The next one has the number `length + 1`. */
export function releasesOf(history: History, service: string): PublishedRelease[] {
  return releasesByService(history).get(service) ?? [];
}
