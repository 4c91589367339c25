import { toCellError, unmetCondition } from "../base/mod.ts";
import type { ReleaseArtifacts } from "../fleet/mod.ts";
import { packageManifest } from "../package/mod.ts";
import type { Part } from "./parts.ts";
import type { PeerSummary } from "./peer_summaries.ts";
import type { BundlePorts } from "./ports.ts";

/** The part of a kept service's current release that another node lacks. */
export interface MissingRelease {
  readonly service: string;
  readonly sealed: readonly Part[];
  /** Undefined if the node has the package. */
  readonly package: Extract<Part, { kind: "package" }> | undefined;
  readonly hasImage: boolean;
}

/** The releases that a bundle has to carry, and the reason for each service whose release this node cannot get. */
export interface MissingReleases {
  readonly missing: readonly MissingRelease[];
  readonly failures: ReadonlyMap<string, string>;
}

/** Finds the releases that `peer`, or a node that it reaches, may run, and that it does not have whole. */
export async function missingReleases(ports: BundlePorts, peer: string, known: PeerSummary): Promise<MissingReleases> {
  const { fleet, artifacts } = ports;
  const nodes = fleet.nodes().filter(({ id }) => id === peer || known.reaches.includes(id));
  const missing: MissingRelease[] = [];
  const failures = new Map<string, string>();
  for (const [service, releases] of Map.groupBy(fleet.releaseArtifacts() ?? [], ({ service }) => service)) {
    const current = releases[0]!;
    const mayRun = nodes.some(({ labels }) => unmetCondition(current.where, labels) === undefined);
    const lacks = (hash: string | undefined): hash is string => hash !== undefined && !known.artifacts.includes(hash);
    if (!mayRun || !fleet.isObeyedBy(service, peer) || ![current.package, current.settings].some(lacks)) continue;
    try {
      await artifacts.hold(current);
    } catch (error) {
      failures.set(service, toCellError(error).message);
      continue;
    }
    const sealed = lacks(current.settings) ? artifacts.serveSettings(current.settings, peer) : [];
    const isNeeded = lacks(current.package);
    missing.push({
      service,
      sealed: sealed.map((file): Part => ({ kind: "sealed", ...file })),
      package: isNeeded
        ? { kind: "package", service, sha256: current.package, base: baseOf(ports, releases, known) }
        : undefined,
      hasImage: isNeeded && packageManifest(current.package).image !== undefined,
    });
  }
  return { missing, failures };
}

/** The hashes of the packages that this node stores and of the settings that it can read, of all kept releases. */
export function ownArtifacts({ fleet, artifacts }: BundlePorts): string[] {
  const hashes = (fleet.releaseArtifacts() ?? []).flatMap(({ package: sha256, settings, where }) => {
    const mayRun = unmetCondition(where, fleet.view?.self.labels ?? {}) === undefined;
    const hasSettings = settings !== undefined && artifacts.hasSettings(settings, mayRun);
    return [...artifacts.packages.has(sha256) ? [sha256] : [], ...hasSettings ? [settings] : []];
  });
  return [...new Set(hashes)];
}

/** Returns an earlier package that both nodes have, so that only the changed files travel. */
function baseOf({ artifacts }: BundlePorts, releases: readonly ReleaseArtifacts[], known: PeerSummary): string | null {
  const hashes = releases.map((release) => release.package);
  return hashes.find((sha256) => known.artifacts.includes(sha256) && artifacts.packages.has(sha256)) ?? null;
}
