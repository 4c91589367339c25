import { DamagedRow } from "./checksum.ts";
import type { EarlierStates, ReleaseMarks, StoredRelease, StoredService, StoredSettings } from "./stored_types.ts";
import type { ReleaseRow, ServiceRow } from "./tables.ts";

/** The settings of a service, without its other fields. */
export function settingsOf(service: StoredSettings): StoredSettings {
  const { replicas, minReplicas, maxReplicas, idleMs, rules, fixedAfter, swap, stopped } = service;
  return { replicas, minReplicas, maxReplicas, idleMs, rules, fixedAfter, swap, stopped };
}

/** Converts a service to its database row. */
export function serviceRowOf(service: Omit<StoredService, "releases">, lastRelease: number): ServiceRow {
  return {
    name: service.name,
    settings: JSON.stringify(settingsOf(service)),
    earlier: JSON.stringify(service.earlier),
    created_at: service.createdAt.getTime(),
    last_release: lastRelease,
    failure: service.failure ?? null,
  };
}

/** Converts a verified row to a service. */
export function serviceOf(row: ServiceRow, releases: readonly StoredRelease[]): StoredService {
  return {
    name: row.name,
    ...settingsOf(JSON.parse(row.settings) as StoredSettings),
    earlier: JSON.parse(row.earlier) as EarlierStates,
    createdAt: new Date(row.created_at),
    releases,
    failure: row.failure ?? undefined,
  };
}

/** Converts a release to its database row. */
export function releaseRowOf(service: string, release: StoredRelease): ReleaseRow {
  return {
    service,
    number: release.number,
    package: release.package,
    species: release.species,
    env: JSON.stringify(release.env),
    marks: JSON.stringify(release.marks),
    role: release.role,
    parallel: Number(release.parallel),
    observe_ms: release.observeMs,
    created_at: release.createdAt.getTime(),
  };
}

/** Converts a verified row to a release. */
export function releaseOf(row: ReleaseRow): StoredRelease {
  const { role } = row;
  if (role !== "active" && role !== "candidate") {
    throw new DamagedRow(`release ${row.number} of ${row.service} has the role ${role}`);
  }
  return {
    number: row.number,
    package: row.package,
    species: row.species,
    env: JSON.parse(row.env) as StoredRelease["env"],
    marks: JSON.parse(row.marks) as ReleaseMarks,
    role,
    parallel: row.parallel !== 0,
    observeMs: row.observe_ms,
    createdAt: new Date(row.created_at),
  };
}
