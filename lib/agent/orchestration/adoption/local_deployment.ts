/** Translates a service that a node has as its own into the cluster's terms. */
import type { Adoption } from "../../../fleet/mod.ts";
import { roleOf } from "../../../package/mod.ts";
import { encodeRules } from "../../../service/scaling_rules/mod.ts";
import { neededReleases, type StoredService } from "../../../state/mod.ts";
import { ALWAYS_ALL, IDLE_MS_DEFAULT } from "../../deployed/mod.ts";
import { historyOf, type LocalServices, UNREADABLE_NAME } from "../../services/mod.ts";
import type { FleetArtifacts } from "../orders/fleet_artifacts.ts";

/**
 * Whether a service belongs to the cluster. A role does not, nor does a service that runs or can go back to a package
 * from the registry, because each node trusts its own authors.
 */
export function isAdoptable(stored: StoredService): boolean {
  return neededReleases(stored).every((one) => one.marks.origin === undefined && roleOf(one.package) === undefined);
}

/** Returns a service's releases and settings, and seals the variables of each release. */
export async function adoptionOf(
  stored: StoredService,
  { manager, self }: FleetArtifacts,
  sealed: LocalServices["sealed"],
): Promise<Adoption> {
  const { name: service, minReplicas, maxReplicas, idleMs, rules, fixedAfter } = stored;
  const releases: Adoption["releases"][number][] = [];
  // A rollback keeps the secrets, so all releases have those of the newest.
  let settings = stored.releases.at(-1)!.marks.sealed;
  for (const release of historyOf(stored)) {
    const env = await sealed.variablesOf(service, release);
    // A node that was added later cannot read the variables of every earlier release.
    if (UNREADABLE_NAME in env && !stored.releases.some(({ number }) => number === release.number)) continue;
    const before = { service, package: release.package, settings };
    settings = await manager.settings.seal({ service, before, env, readers: [self] });
    const { number, package: sha256, species, createdAtMs, marks: { again = 0 } } = release;
    releases.push({ number, package: sha256, species, settings, again, createdAtMs });
  }
  return {
    releases,
    beside: stored.releases.slice(0, -1).map(({ number }) => number).reverse(),
    sizing: {
      minReplicas: minReplicas === ALWAYS_ALL ? undefined : minReplicas,
      maxReplicas,
      idleMs: idleMs === IDLE_MS_DEFAULT ? undefined : idleMs,
      policy: encodeRules({ rules, fixedAfter }),
      isFixed: fixedAfter !== undefined,
    },
  };
}
