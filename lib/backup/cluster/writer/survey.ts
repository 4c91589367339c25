/** Collects the facts of a state from the agent, and names what the backup lacks. */
import { compareText, nameList, orElse, setBounded, shellText } from "../../../base/mod.ts";
import type { Cluster } from "../../../cluster/mod.ts";
import { dataFolderNames, isServiceName } from "../../../host/home/mod.ts";
import {
  BACKUP_KEY_SECRET,
  claimedHosts,
  dataSettings,
  hostFoldersOf,
  packageManifest,
  programSettings,
} from "../../../package/mod.ts";
import type { Member } from "../../../service/agent_api/mod.ts";
import { STORE } from "../../../store/client/mod.ts";
import { blobsOf } from "../../home/mod.ts";
import { neededReleases } from "../../../state/mod.ts";
import { choiceOf } from "../choices.ts";
import { nodesWithEvents } from "../node_events.ts";
import { type ClusterFacts, ownServiceOmission, type SavedService } from "../place/mod.ts";
import { type Collector, hasPackage } from "./collector.ts";
import { silentMembers } from "./silent_members.ts";
import type { SurveyedNode } from "./surveyed_node.ts";
import type { HomeFacts } from "./home_parts.ts";

/** The built-in roles keep no files of the user's. The store has a part of its own. */
const ROLES: readonly string[] = [STORE, "gateway", "dht"];
const REMEMBERED_PACKAGES_MAX = 2000;

/** The cluster as the writer sees it. */
export interface Survey {
  readonly facts: ClusterFacts;
  /** The part of `facts.uncovered` that does not arrive by itself. */
  readonly omissions: readonly string[];
  /** See `ClusterBackupApi.undecidedFolders`. */
  readonly undecided: { path: string; services: string[] }[];
  /** See `ClusterBackupStatus.excluded`. */
  readonly excluded: string[];
  readonly home: HomeFacts;
  /** The digests of the blobs that this node has of the current images. */
  readonly blobs: readonly string[];
  /** The home has all that the other nodes had before this time; undefined while something is still to arrive. */
  readonly collectedAtMs: number | undefined;
  /** See `StoreSnapshot.confirmedAtMs`. */
  readonly storeAtMs?: number | undefined;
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

/** Reads only this node's memory and small files. Without a `collector`, nothing counts as missing from this node. */
export async function surveyCluster(node: SurveyedNode, collector: Collector | undefined): Promise<Survey> {
  const { store, cluster, fleet } = node;
  const members = await cluster.overview.members();
  const records = fleet.view?.recordsDigest() ?? "";
  const clocks = fleet.view?.codeClocks() ?? {};
  const grants = node.grants();
  await fleet.flushed();
  const deployed = store.services();
  const keptReleases: readonly Release[] = fleet.releaseArtifacts() ?? [];
  const own = deployed.flatMap(({ name, releases }) =>
    releases.slice(-1).filter(({ marks }) => marks.origin?.lent === undefined).map((release) => ({
      service: name,
      package: release.package,
      settings: release.marks.sealed,
    }))
  );
  const names = [...new Set([...keptReleases, ...own].map(({ service }) => service))].sort();
  const current = names.flatMap((name): Release | [] =>
    fleet.current(name) ?? own.find(({ service }) => service === name) ?? []
  );
  const earlier = [...keptReleases, ...deployed.flatMap(neededReleases)];
  const stored = (releases: readonly Pick<Release, "package">[]): string[] =>
    [...new Set(releases.map((release) => release.package))].filter(hasPackage).sort();
  const releases = current.map(({ service, package: sha256, settings }) => [service, sha256, settings]);
  const ofUser = current.filter(({ service }) => !ROLES.includes(service));
  const others = otherMembers(cluster, members);
  const silent = silentMembers(fleet, others);
  const awaited = [
    ...ofUser.flatMap((release) => collector?.omissionsOf(release) ?? []),
    ...silent.filter(({ isLasting }) => !isLasting).map(({ what }) => what),
  ];
  const writers = Map.groupBy(
    ofUser.flatMap(({ service, package: sha256 }) =>
      factsOf(sha256)?.hostFolders.map((path) => ({ path, service })) ?? []
    ),
    ({ path }) => path,
  );
  const undecided = [...writers].filter(([path]) => choiceOf(fleet, path) === undefined)
    .map(([path, all]) => ({ path, services: all.map(({ service }) => service) }));
  const elsewhere = (fleet.view?.deployedElsewhere() ?? []).filter(({ service }) => !ROLES.includes(service));
  const excluded = [...new Set([...writers.keys(), ...elsewhere.map(({ service }) => service), ...others])]
    .filter((what) => choiceOf(fleet, what) === false).sort();
  const omissions = [
    ...ofUser.filter(({ package: sha256 }) => hasPackage(sha256) && factsOf(sha256) === undefined)
      .map(({ service }) => `the data of ${service}, whose package is unreadable`),
    ...undecided.map(({ path, services }) =>
      `the host folder ${path} of ${nameList(services)}. Run cell backup --include ${shellText(path)}, or --exclude`
    ),
    // A restore brings back no other node, and so none of the services that only its own state has.
    ...elsewhere.filter(({ service }) => !excluded.includes(service)).map(({ service, node }) =>
      ownServiceOmission(service, node.name)
    ).sort(),
    ...silent.filter(({ isLasting }) => isLasting).map(({ what }) => what),
  ];
  const nodeIds = fleet.nodes().map(({ id }) => id).sort();
  const facts = {
    cluster: (await cluster.identity()).node.clusterId,
    node: cluster.name,
    members: others,
    services: [
      ...ofUser.map((release) => savedService(node, release)),
      ...removedServices(node, names),
    ],
    events: nodesWithEvents(fleet),
    nodeIds,
    hosts: [...new Set(current.flatMap((release) => factsOf(release.package)?.hosts ?? []))].sort(),
    uncovered: [...collector?.store.omissions() ?? [], ...awaited, ...omissions],
    releases: Bun.SHA256.hash(JSON.stringify([releases, nodeIds]), "hex").slice(0, 8),
    clocks,
    grants,
  };
  return {
    facts,
    omissions,
    undecided,
    excluded,
    home: { records, current: stored(current), earlier: stored(earlier) },
    blobs: current.flatMap((release) => blobsOf(release.package, "all")),
    collectedAtMs: awaited.length > 0 ? undefined : collector?.store.completeAtMs,
    storeAtMs: collector?.store.confirmedAtMs,
  };
}

/** The keys of the services' own backups that this node can read. */
export function ownBackupKeys({ store, artifacts }: SurveyedNode): Map<string, string> {
  return new Map(
    store.services().flatMap(({ name, releases }) => {
      const sealed = releases.at(-1)?.marks.sealed;
      const key = sealed &&
        orElse(() => artifacts.settings.open(name, sealed)[BACKUP_KEY_SECRET], undefined);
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
function removedServices({ cluster, hasData, hasCopy }: SurveyedNode, deployed: readonly string[]): SavedService[] {
  return dataFolderNames().sort()
    .filter((name) => isServiceName(name) && !deployed.includes(name) && !ROLES.includes(name) && hasData(name))
    .map((name) => ({
      name,
      backup: "cluster",
      hasCopy: true,
      isRemoved: true,
      ...!hasCopy(name) && { nodes: [cluster.name] },
    }));
}

function savedService(node: SurveyedNode, { service: name, package: sha256, settings }: Release): SavedService {
  const { cluster, fleet } = node;
  const { backup = "none", hostFolders: paths = [] } = factsOf(sha256) ?? {};
  const reports = fleet.plan(name)?.reports.values().filter(({ status }) => status.isHeld).toArray();
  // A node's own service has no reports.
  const holders = reports?.map(({ node, status }) => ({ node: node.name, hasData: status.hasData })) ??
    [{ node: cluster.name, hasData: node.hasData(name) }];
  holders.sort((one, other) => compareText(one.node, other.node));
  const nodes = backup === "none" ? holders.filter(({ hasData }) => hasData).map(({ node }) => node) : [];
  const hostFolders = paths.filter((path) => choiceOf(fleet, path))
    .flatMap((path) => holders.map(({ node }) => ({ node, path })));
  const hasNeverRun = fleet.plan(name)?.size.isStopped && !reports!.some(({ status }) => status.copy !== undefined);
  return {
    name,
    backup: nodes.length > 0 ? "cluster" : backup === "cluster" && hasNeverRun ? "none" : backup,
    hasCopy: node.hasCopy(name),
    ...nodes.length > 0 && { nodes },
    ...hostFolders.length > 0 && { hostFolders },
    release: { package: sha256, settings: settings ?? null },
  };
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
  return {
    backup: data === undefined ? "none" : data.backup === undefined ? "cluster" : "own",
    hosts: claimedHosts(programSettings(manifest).http),
    hostFolders: hostFoldersOf(manifest),
  };
}
