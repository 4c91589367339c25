/**
 * Marks the releases of limited people. The mark is in the manifest, so it goes wherever the release goes, and a node
 * that does not know it refuses the package's format.
 */
import {
  type CellError,
  fullName,
  notStartedError,
  plainName,
  stageSuffix,
  toCellError,
  wildcardOf,
} from "../../../base/mod.ts";
import { type SiteClaim, siteText } from "../../../fleet/mod.ts";
import { CAPSID_DEFAULTS } from "../../../host/sandbox/mod.ts";
import {
  claimedHosts,
  derivePackage,
  type PackageManifest,
  packageManifest,
  programSettings,
  roleOf,
  withProtections,
} from "../../../package/mod.ts";
import { parseAccessList, sharesWith } from "../../../service/mod.ts";
import { actingPerson, coversService, type GrantScope, type Person } from "../../../service/people/mod.ts";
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

/** The refusal of a change to a service whose package cannot be read, so that its mark is unknown. */
export function unknownConfinementError(service: string, cause: unknown): CellError {
  return notStartedError(
    "UNAVAILABLE",
    `changing ${service}: only the package of its release says whether it is confined: ${
      toCellError(cause).message
    }\n` +
      `Bring back a node that has run it. Or check its data and secrets, run cell rm ${service}, and deploy it again`,
  );
}

/**
 * Throws PERMISSION_DENIED if another application calls or admits a free name. Whoever takes the name would get those
 * calls, or that right.
 */
export function assertUnreserved({ apps }: GrantScope, service: string, deployed: readonly PackageManifest[]): void {
  const isOwn = ({ service, app, stage }: PackageManifest): boolean =>
    coversService({ apps, stages: [] }, { service, app: app?.name, stage: stage?.name });
  if (!deployed.some((manifest) => !isOwn(manifest) && refersTo(manifest, service))) return;
  const advice = `Choose another name, or ask an admin to add --app ${
    plainName(service, stageSuffix(service))
  } to your grant`;
  throw notStartedError(
    "PERMISSION_DENIED",
    `deploying ${service}: another application refers to this name. ${advice}`,
  );
}

function refersTo(manifest: PackageManifest, service: string): boolean {
  const called = [...Object.keys(manifest.remoteImports), ...programSettings(manifest).uses];
  return called.some((name) => fullName(name, manifest) === service) ||
    sharesWith(parseAccessList(manifest.allow ?? []), service);
}

/** Throws PERMISSION_DENIED if an admin's secrets have ended the caller's claim while the call was under way. */
export function assertOwnWaiting(artifacts: Pick<FleetArtifacts, "waitingAuthors">, service: string): void {
  if ((artifacts.waitingAuthors(service) ?? "limited") === "limited" || actingPerson()?.owns(service) !== false) return;
  throw notStartedError("PERMISSION_DENIED", `changing ${service}: an admin has set secrets for this name`);
}

/**
 * Throws PERMISSION_DENIED if a package claims a part of somebody else's host. A longer path or a more exact name would
 * take its requests, with their cookies, and a wildcard would get a certificate that is valid for that host. A host that
 * the person's services already have stays theirs.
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
    const takes = host.endsWith(".localhost") || others.some((other) => takesFrom(host, other.host));
    if (!takes && !others.some((other) => wildcardOf(other.host) === host)) continue;
    const site = siteText({ host, path: http.path });
    const harm = takes ? "take requests" : "get a certificate for a host";
    const why = `would ${harm} of a service that this key may not deploy. Choose another host, or ask an admin`;
    throw notStartedError("PERMISSION_DENIED", `deploying ${manifest.service}: ${site} ${why}`);
  }
}

function takesFrom(host: string, other: string): boolean {
  return host === other || (other.startsWith("*.") && host.endsWith(other.slice(1)));
}
