/**
 * Marks the releases of limited people. The mark is in the manifest, so it goes wherever the release goes, and a node
 * that does not know it refuses the package's format.
 */
import { notStartedError } from "../../../base/mod.ts";
import { type SiteClaim, siteText } from "../../../fleet/mod.ts";
import { CAPSID_DEFAULTS } from "../../../host/sandbox/mod.ts";
import {
  claimedHosts,
  derivePackage,
  packageManifest,
  programSettings,
  roleOf,
  withProtections,
} from "../../../package/mod.ts";
import { actingPerson, type Person } from "../../../service/people/mod.ts";
import { assertConfinable } from "../../process/mod.ts";
import type { FleetArtifacts } from "./fleet_artifacts.ts";

/** Stores the confined form of a package, and returns its hash. Throws like `assertConfinable`. */
export async function confinedPackage(sha256: string): Promise<string> {
  if (roleOf(sha256) !== undefined) throw notStartedError("PERMISSION_DENIED", "only an admin may deploy a role");
  const manifest = packageManifest(sha256);
  assertConfinable(manifest);
  return manifest.isConfined ? sha256 : await derivePackage(sha256, { ...manifest, isConfined: true });
}

/** Like `confinedPackage`, for an earlier release of an admin. It loses a weaker sandbox and the machine's paths. */
export async function confinedEarlierPackage(sha256: string): Promise<string> {
  const earlier = packageManifest(sha256);
  if (earlier.isConfined) return sha256;
  const { manifest } = withProtections(earlier, { ...earlier, capsid: CAPSID_DEFAULTS, isConfined: true });
  assertConfinable(manifest);
  return await derivePackage(sha256, manifest);
}

/** Throws PERMISSION_DENIED if an admin's secrets have ended the caller's claim while the call was under way. */
export function assertOwnWaiting(artifacts: Pick<FleetArtifacts, "waitingAuthors">, service: string): void {
  if ((artifacts.waitingAuthors(service) ?? "limited") === "limited" || actingPerson()?.owns(service) !== false) return;
  throw notStartedError("PERMISSION_DENIED", `changing ${service}: an admin has set secrets for this name`);
}

/**
 * Throws PERMISSION_DENIED if a package claims a part of somebody else's host. A longer path or a more exact name would
 * take its requests, with their cookies. A host that the person's services already have stays theirs.
 */
export function assertOwnHosts(
  person: Pick<Person, "owns">,
  sha256: string,
  claims: readonly Pick<SiteClaim, "service" | "host" | "path">[],
): void {
  const manifest = packageManifest(sha256);
  const { http } = programSettings(manifest);
  if (http === undefined) return;
  const { own = [], others = [] } = Object.groupBy(claims, ({ service }) => person.owns(service) ? "own" : "others");
  for (const host of claimedHosts(http)) {
    if (own.some((one) => one.host === host && one.path === http.path)) continue;
    // The gateway answers NAME.localhost with the service NAME.
    if (!host.endsWith(".localhost") && !others.some((other) => takesFrom(host, other.host))) continue;
    const site = siteText({ host, path: http.path });
    const why = "would take requests of a service that this key may not deploy. Choose another host, or ask an admin";
    throw notStartedError("PERMISSION_DENIED", `deploying ${manifest.service}: ${site} ${why}`);
  }
}

function takesFrom(host: string, other: string): boolean {
  return host === other || (other.startsWith("*.") && host.endsWith(other.slice(1)));
}
