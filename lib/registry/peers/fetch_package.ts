import { existsSync } from "node:fs";
import { abridged, CellError, MINUTE, toCellError } from "../../base/mod.ts";
import {
  isOpenPackage,
  isStoredWhole,
  markOpen,
  offerPackage,
  packageManifest,
  SMALL_PACKAGE,
  storeArchive,
  storedSourceFile,
  storeSource,
} from "../../package/mod.ts";
import { sourceBytes } from "../build/mod.ts";
import type { PublishedRelease, SourceSeal } from "../core/mod.ts";
import type { GitMirror } from "../mirror/mod.ts";
import { assertSigned, signedSources } from "../authors/mod.ts";
import { dhtPeers } from "./dht_peers.ts";
import { type DownloadSource, raceDownloads, type SourceFailure } from "./download_race.ts";
import { fetchItem, fetchItemInto, type PeerSource } from "./peer_source.ts";
import { fetchSourceFromPeer, packagePeers } from "./find_peers.ts";
import { relayedPeers } from "./relayed_peers.ts";

/** The timeout for fetching a manifest or source files, so that a slow peer or mirror cannot stall an installation. */
const EXTRA_MS_MAX = 1 * MINUTE;
/** The maximum number of failed sources that an error names. */
const NAMED_MAX = 8;
/** The error codes that mean that a source sent corrupt or oversized data. */
const DAMAGE = ["DATA_LOSS", "INVALID_ARGUMENT", "RESOURCE_EXHAUSTED"];

/** A download source that may have the package's source files, too. */
interface PackageDownloadSource extends DownloadSource {
  source(seals: readonly SourceSeal[], signal: AbortSignal): Promise<Uint8Array | undefined>;
}

/**
 * Ensures that a release's package is intact in `packages/`, and offers it to peers. Returns the name of the source
 * that delivered it, or undefined if it was already stored. Failed sources are reported to `warn`. Throws DATA_LOSS if
 * only damaged copies were found or the package does not match its record, and UNAVAILABLE if no copy was found.
 */
export async function fetchPackage(
  release: PublishedRelease,
  mirrors: readonly GitMirror[],
  warn: (line: string) => void,
  findPeers: () => Promise<readonly PeerSource[]>[] = () => packagePeers(release.authority, release.package),
): Promise<string | undefined> {
  const winner = await isStoredWhole(release.package) ? undefined : await download(release, findPeers(), mirrors, warn);
  return await accept(release, winner, warn);
}

/**
 * Like `fetchPackage`, for a package that this machine will serve to strangers, or run for them. An author can name any
 * hash, also that of a private package on this machine or in its cluster. So a mirror or a seed has to show it first.
 */
export async function fetchOpenPackage(
  release: PublishedRelease,
  mirrors: readonly GitMirror[],
  warn: (line: string) => void,
): Promise<void> {
  const { package: sha256 } = release;
  const isHere = isOpenPackage(sha256) && await isStoredWhole(sha256);
  const seeds = (): Promise<PeerSource[]>[] => [dhtPeers(sha256), relayedPeers(release.authority)];
  await accept(release, isHere ? undefined : await download(release, seeds(), mirrors, warn), warn);
  markOpen(sha256);
}

/** Checks a stored package against its release, offers it, and fetches its source from `winner`. */
async function accept(
  release: PublishedRelease,
  winner: PackageDownloadSource | undefined,
  warn: (line: string) => void,
): Promise<string | undefined> {
  const { package: sha256 } = release;
  const title = `${release.service} ${release.release}`;
  const { service, species } = packageManifest(sha256);
  if (service !== release.service || species !== release.species) {
    const found = `its package is ${service} of species ${species}`;
    throw new CellError("DATA_LOSS", `fetching ${title}: its record says species ${release.species}, and ${found}`);
  }
  offerPackage(sha256);
  if (winner === undefined || release.source === undefined || existsSync(storedSourceFile(sha256))) return winner?.name;
  // Fetch the source files too, so that `verify` works even if all mirrors disappear.
  try {
    const seals = signedSources(release);
    const source = await winner.source(seals, AbortSignal.timeout(EXTRA_MS_MAX));
    if (source === undefined) return winner.name;
    assertSigned(source, seals);
    storeSource(sha256, source);
  } catch (error) {
    warn(`the sources of ${title} did not come from ${winner.name}: ${toCellError(error).message}`);
  }
  return winner.name;
}

async function download(
  { service, release, package: sha256 }: PublishedRelease,
  groups: readonly Promise<readonly PeerSource[]>[],
  mirrors: readonly GitMirror[],
  warn: (line: string) => void,
): Promise<PackageDownloadSource> {
  const title = `${service} ${release}`;
  const peers = groups.map(async (group) => (await group).map((peer) => peerDownloadSource(peer, sha256)));
  const { winner, failures } = await raceDownloads(
    peers,
    mirrors.map((mirror) => mirrorDownloadSource(mirror, sha256)),
  );
  if (winner === undefined) throw notDelivered(title, sha256, failures);
  for (const failure of failures) warn(`fetching ${title} from ${reasonOf(failure)}`);
  return winner;
}

function peerDownloadSource(peer: PeerSource, sha256: string): PackageDownloadSource {
  return {
    name: peer.name,
    async has(signal) {
      // Only the hash is kept: dozens of unauthenticated peers may each send the largest manifest.
      const hasher = new Bun.CryptoHasher("sha256");
      const bounded = AbortSignal.any([signal, AbortSignal.timeout(EXTRA_MS_MAX)]);
      const take = (chunk: Uint8Array) => void hasher.update(chunk);
      if (!await fetchItemInto(take, peer, `manifests/${sha256}`, SMALL_PACKAGE.manifestBytesMax, bounded)) {
        return false;
      }
      if (hasher.digest("hex") === sha256) return true;
      throw new CellError("DATA_LOSS", "its manifest has a wrong hash");
    },
    async download(signal, onBytes) {
      await storeArchive(sha256, counted(fetchItem(peer, `packages/${sha256}`, signal), onBytes), undefined, {
        isOfRegistry: true,
      });
      return true;
    },
    source: (seals, signal) => fetchSourceFromPeer(peer, sha256, seals, signal),
  };
}

/**
 * Wraps a mirror as a download source. Git sends whole commits, so a mirror cannot be probed for the manifest alone.
 */
function mirrorDownloadSource(mirror: GitMirror, sha256: string): PackageDownloadSource {
  return {
    name: `mirror ${mirror.name}`,
    download: (signal) => mirror.fetchPackage(sha256, signal),
    async source(_, signal) {
      const source = await mirror.fetchSource(sha256, signal);
      return source && sourceBytes(source);
    },
  };
}

async function* counted(chunks: AsyncIterable<Uint8Array>, onBytes: (count: number) => void) {
  for await (const chunk of chunks) {
    onBytes(chunk.length);
    yield chunk;
  }
}

function notDelivered(title: string, sha256: string, failures: readonly SourceFailure[]): CellError {
  const isDamaged = failures.some(({ error }) => DAMAGE.includes(error.code));
  const lines = abridged(failures.map(reasonOf), NAMED_MAX).map((line) => `\n  ${line}`);
  return new CellError(
    isDamaged ? "DATA_LOSS" : "UNAVAILABLE",
    `fetching ${title}: no mirror and no peer has ${isDamaged ? "a whole copy of " : ""}its package ` +
      `${sha256.slice(0, 8)}${lines.join("")}`,
  );
}

/** Formats a source's name and error. It rewords the archive's errors, which are phrased for a sender. */
function reasonOf({ source, error: { message } }: SourceFailure): string {
  const why = message.replace(/^storing a package that was sent: /, "").replace(/\. Send it again\.$/, "");
  return why.startsWith(`${source}: `) ? why : `${source}: ${why}`;
}
