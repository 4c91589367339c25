/** Collects the facts of a state from the agent, and names what the backup lacks. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { hostMountsIn, nameList, orElse, setBounded, succeeds, tooOldFor } from "../../../base/mod.ts";
import type { Cluster } from "../../../cluster/mod.ts";
import { home, isServiceName } from "../../../host/home/mod.ts";
import { parseImageReference } from "../../../image/format/mod.ts";
import { storedImage } from "../../../image/store/mod.ts";
import {
  BACKUP_KEY_SECRET,
  claimedHosts,
  dataSettings,
  packageManifest,
  packagePath,
  programSettings,
} from "../../../package/mod.ts";
import type { Member } from "../../../service/agent_api/mod.ts";
import { type FleetWiring, hasData } from "../../fleet_adapter/mod.ts";
import { imagesOf } from "../../images/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import { neededReleases } from "../../state/mod.ts";
import type { ClusterFacts, SavedService } from "../place/mod.ts";
import type { HomeFacts } from "./home_parts.ts";
import { namesIfReadable } from "../../../host/sys/mod.ts";

const STORE = "consensus";
/** The built-in roles keep no files of the user's. The store has a part of its own. */
const ROLES: readonly string[] = [STORE, "gateway", "dht"];
const FIRST_VERSION = ">=0.4.0-0";
const REMEMBERED_PACKAGES_MAX = 2000;

/** The parts of the agent that a survey reads. */
export interface SurveyedNode {
  readonly local: LocalServices;
  readonly cluster: Cluster;
  readonly kept: FleetWiring;
}

/** The cluster as the writer sees it. */
export interface Survey {
  readonly facts: ClusterFacts;
  readonly home: HomeFacts;
  /** The digests of the current images that this node has. */
  readonly images: readonly string[];
}

interface Release {
  readonly service: string;
  readonly package: string;
  readonly settings?: string | undefined;
}

interface PackageFacts {
  readonly backup: SavedService["backup"];
  readonly hosts: readonly string[];
  readonly hostFolders: readonly string[];
}

/** A survey runs every few seconds, and a manifest may list thousands of files. */
const factsByPackage = new Map<string, PackageFacts>();

/** Reads only this node's memory and small files. */
export async function surveyCluster(node: SurveyedNode): Promise<Survey> {
  const { local, cluster, kept } = node;
  const members = await cluster.overview.members();
  const records = kept.fleet.view?.recordsDigest() ?? "";
  await kept.fleet.flushed();
  const deployed = local.store.services();
  const keptReleases: readonly Release[] = kept.fleet.releaseArtifacts() ?? [];
  const own = deployed.flatMap(({ name, releases }) =>
    releases.slice(-1).map((release) => ({ service: name, package: release.package, settings: release.marks.sealed }))
  );
  const names = [...new Set([...keptReleases, ...own].map(({ service }) => service))].sort();
  const current = names.flatMap((name): Release | [] =>
    kept.fleet.current(name) ?? own.find(({ service }) => service === name) ?? []
  );
  const earlier = [...keptReleases, ...deployed.flatMap(neededReleases)];
  const stored = (releases: readonly Pick<Release, "package">[]): string[] =>
    [...new Set(releases.map((release) => release.package))].filter(hasPackage).sort();
  const releases = current.map(({ service, package: sha256, settings }) => [service, sha256, settings]);
  const facts = {
    cluster: (await cluster.identity()).node.clusterId,
    node: cluster.name,
    members: otherMembers(cluster, members),
    services: [
      ...current.filter(({ service }) => !ROLES.includes(service)).map((release) => savedService(node, release)),
      ...removedServices(names),
    ],
    hosts: [...new Set(current.flatMap((release) => factsOf(release.package)?.hosts ?? []))].sort(),
    uncovered: current.flatMap((release) => omissionsOf(node, members, release)),
    releases: Bun.SHA256.hash(JSON.stringify(releases), "hex").slice(0, 8),
  };
  const images = current.flatMap((release) => imagesOf(release.package) ?? []).map(({ digest }) => digest);
  return {
    facts,
    home: { records, current: stored(current), earlier: stored(earlier) },
    images: images.filter(hasImage),
  };
}

/** Fetches the packages of the kept services that run only on other nodes. The survey names those that stay missing. */
export async function fetchMissingPackages({ kept }: SurveyedNode): Promise<void> {
  const missing = (kept.fleet.releaseArtifacts() ?? []).filter((release) => !hasPackage(release.package));
  await Promise.allSettled(missing.map((release) => kept.artifacts.manager.hold(release)));
}

/** The keys of the services' own backups that this node can read. */
export function ownBackupKeys({ local, kept }: SurveyedNode): Map<string, string> {
  return new Map(
    local.store.services().flatMap(({ name, releases }) => {
      const sealed = releases.at(-1)?.marks.sealed;
      const key = sealed &&
        orElse(() => kept.artifacts.manager.settings.open(name, sealed)[BACKUP_KEY_SECRET], undefined);
      return key ? [[name, key] as const] : [];
    }),
  );
}

/** The members that are switched off count too. */
function otherMembers(cluster: Cluster, members: readonly Member[]): string[] {
  const remembered = cluster.network?.authorities.remembered() ?? [];
  const listed = members.filter(({ isSelf, state }) => !isSelf && state !== "left");
  return [...new Set([...remembered, ...listed].map(({ name }) => name))].sort();
}

/** `cell rm` leaves a service's files for its next deploy, so a restore does too. */
function removedServices(deployed: readonly string[]): SavedService[] {
  return namesIfReadable(join(home(), "data")).sort()
    .filter((name) => isServiceName(name) && !deployed.includes(name) && !ROLES.includes(name) && hasData(name))
    .map((name) => ({ name, backup: "cluster", hasCopy: true, isRemoved: true }));
}

function savedService({ kept }: SurveyedNode, { service, package: sha256 }: Release): SavedService {
  const hasCopy = kept.leases.node?.copies.get(service)?.disk.state !== undefined;
  return { name: service, backup: factsOf(sha256)?.backup ?? "none", hasCopy };
}

function omissionsOf(
  { cluster, kept }: SurveyedNode,
  members: readonly Member[],
  { service, package: sha256, settings }: Release,
): string[] {
  const plan = kept.fleet.plan(service);
  if (service === STORE && plan !== undefined && !plan.shares.get(kept.fleet.view!.self.id)) {
    return [`the keys of the store, which has no member on ${cluster.name}`];
  }
  if (ROLES.includes(service)) return [];
  const facts = factsOf(sha256);
  if (facts === undefined) return [`the code of ${service}, which has not reached ${cluster.name}`];
  const hasFiles = plan ? plan.reports.values().some(({ status }) => status.hasData) : hasData(service);
  const isReadable = settings === undefined || succeeds(() => kept.artifacts.manager.settings.open(service, settings));
  const images = (imagesOf(sha256) ?? []).filter(({ reference, digest }) =>
    parseImageReference(reference).kind !== "registry" && !hasImage(digest)
  );
  const older = members.filter(({ id, version }) =>
    plan?.live.includes(id) && !Bun.semver.satisfies(version, FIRST_VERSION)
  ).map(({ name }) => name);
  return [
    ...facts.backup === "none" && hasFiles ? [`the files of ${service}, which has no [cell.data]`] : [],
    ...facts.backup === "cluster" && older.length > 0
      ? [`the data of ${service}, because ${nameList(older)} ${tooOldFor("the cluster's backup")}`]
      : [],
    ...facts.hostFolders.map((path) => `the host folder ${path} of ${service}`),
    ...isReadable ? [] : [`the secrets and variables of ${service}, which ${cluster.name} may not read`],
    ...images.map(({ reference }) => `the image ${reference} of ${service}, which is not on ${cluster.name}`),
  ];
}

/** Undefined if this node cannot read the package. */
function factsOf(sha256: string): PackageFacts | undefined {
  const facts = factsByPackage.get(sha256) ?? orElse(() => readFacts(sha256), undefined);
  if (facts !== undefined) setBounded(factsByPackage, sha256, facts, REMEMBERED_PACKAGES_MAX);
  return facts;
}

function readFacts(sha256: string): PackageFacts {
  const manifest = packageManifest(sha256);
  const data = dataSettings(manifest);
  const { http, image } = programSettings(manifest);
  return {
    backup: data === undefined ? "none" : data.backup === undefined ? "cluster" : "own",
    hosts: claimedHosts(http),
    hostFolders: [...hostMountsIn(image?.mounts ?? {}).map(({ path }) => path), ...manifest.capsid?.write ?? []],
  };
}

function hasPackage(sha256: string): boolean {
  return existsSync(packagePath(sha256));
}

function hasImage(digest: string): boolean {
  return storedImage(digest) !== undefined;
}
