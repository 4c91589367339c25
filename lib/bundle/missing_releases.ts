import { toCellError, unmetCondition } from "../base/mod.ts";
import type { ReleaseArtifacts } from "../fleet/mod.ts";
import { packageManifest } from "../package/mod.ts";
import type { Part } from "./parts.ts";
import type { PeerSummary } from "./peer_summaries.ts";
import type { BundlePorts } from "./ports.ts";

type PackagePart = Extract<Part, { kind: "package" }>;

/** The parts that another node lacks of a service's current release, and of the one that a failed trial restores. */
export interface MissingRelease {
  readonly service: string;
  readonly sealed: readonly Part[];
  /** A package comes after its base. */
  readonly packages: readonly PackagePart[];
  readonly warnings: readonly string[];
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
    const wanted = releases.filter((release, index) =>
      (index === 0 || release.isFallback) && [release.package, release.settings].some((hash) => lacks(known, hash)) &&
      nodes.some(({ labels }) => unmetCondition(release.where, labels) === undefined)
    );
    if (wanted.length === 0 || !fleet.isObeyedBy(service, peer)) continue;
    const held: ReleaseArtifacts[] = [];
    const warnings: string[] = [];
    for (const release of wanted.toReversed()) {
      try {
        await artifacts.hold(release);
        held.push(release);
      } catch (error) {
        const { message } = toCellError(error);
        if (release.isFallback) warnings.push(`the previous release of ${service} is left out: ${message}`);
        else failures.set(service, message);
      }
    }
    if (failures.has(service)) continue;
    const files = held.flatMap(({ settings }) => lacks(known, settings) ? artifacts.serveSettings(settings, peer) : []);
    const sealed = new Map(files.map((file): [string, Part] => [file.id, { kind: "sealed", ...file }]));
    const hashes = [...new Set(held.map((release) => release.package))].filter((sha256) => lacks(known, sha256));
    const packages = hashes.map((sha256, index): PackagePart => (
      { kind: "package", service, sha256, base: hashes[index - 1] ?? baseOf(ports, releases, known) }
    ));
    if (hashes.some((sha256) => packageManifest(sha256).image !== undefined)) {
      warnings.push(`the image of ${service} is not in the bundle: the receiver has to pull it`);
    }
    missing.push({ service, sealed: [...sealed.values()], packages, warnings });
  }
  return { missing, failures };
}

function lacks(known: PeerSummary, hash: string | undefined): hash is string {
  return hash !== undefined && !known.artifacts.includes(hash);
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
