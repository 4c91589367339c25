import { existsSync } from "node:fs";
import { CellError, MINUTE, toCellError } from "../../base/mod.ts";
import {
  heldSourceFile,
  holdPackage,
  holdSource,
  MANIFEST_BYTES_MAX,
  packageManifest,
  storeArchive,
  storedState,
} from "../../project/package/mod.ts";
import { sourceBytes } from "../build/package_source.ts";
import type { PublishedRelease, SourceSeal } from "../core/mod.ts";
import type { GitMirror } from "../mirror/git_mirror.ts";
import { assertSigned, signedSources } from "../signed_sources.ts";
import { type Holder, raceHolders, type Setback } from "./download_race.ts";
import { borrowInto, borrowItem, type Lender } from "./lender.ts";
import { borrowSource, packageLenders } from "./peer_sources.ts";

/** A holder that drips its manifest or the sources must not keep an installation from ending. */
const EXTRA_MS_MAX = 1 * MINUTE;
/** An error names so many of the holders that failed. */
const NAMED_MAX = 8;
/** Codes that mean wrong bytes, or too many. */
const DAMAGE = ["DATA_LOSS", "INVALID_ARGUMENT", "RESOURCE_EXHAUSTED"];

/** A holder that may have the sources, too. */
interface PackageHolder extends Holder {
  source(seals: readonly SourceSeal[], signal: AbortSignal): Promise<Uint8Array | undefined>;
}

/**
 * Makes sure that the package of a release is whole in `packages/`, and offers it to peers. Resolves to the name of the holder that
 * delivered it; undefined if it was there. `warn` hears of holders that failed. Throws DATA_LOSS if only damaged copies were found,
 * or the package is not what its record says, and UNAVAILABLE if there was none.
 */
export async function fetchPackage(
  release: PublishedRelease,
  mirrors: readonly GitMirror[],
  warn: (line: string) => void,
  lenders: () => Promise<readonly Lender[]>[] = () => packageLenders(release.authority, release.package),
): Promise<string | undefined> {
  const { package: sha256 } = release;
  const title = `${release.service} ${release.release}`;
  const winner = storedState(sha256) === "whole" ? undefined : await download(title, sha256, lenders(), mirrors, warn);
  const { service, species } = packageManifest(sha256);
  if (service !== release.service || species !== release.species) {
    const found = `its package is ${service} of species ${species}`;
    throw new CellError("DATA_LOSS", `fetching ${title}: its record says species ${release.species}, and ${found}`);
  }
  holdPackage(sha256);
  if (winner === undefined || release.source === undefined || existsSync(heldSourceFile(sha256))) return winner?.name;
  // With the sources, `verify` works after the last mirror has gone.
  try {
    const seals = signedSources(release);
    const source = await winner.source(seals, AbortSignal.timeout(EXTRA_MS_MAX));
    if (source === undefined) return winner.name;
    assertSigned(source, seals);
    holdSource(sha256, source);
  } catch (error) {
    warn(`the sources of ${title} did not come from ${winner.name}: ${toCellError(error).message}`);
  }
  return winner.name;
}

async function download(
  title: string,
  sha256: string,
  groups: readonly Promise<readonly Lender[]>[],
  mirrors: readonly GitMirror[],
  warn: (line: string) => void,
): Promise<PackageHolder> {
  const peers = groups.map(async (group) => (await group).map((lender) => peerHolder(lender, sha256)));
  const { winner, setbacks } = await raceHolders(peers, mirrors.map((mirror) => mirrorHolder(mirror, sha256)));
  if (winner === undefined) throw notDelivered(title, sha256, setbacks);
  for (const setback of setbacks) warn(`fetching ${title} from ${reasonOf(setback)}`);
  return winner;
}

function peerHolder(lender: Lender, sha256: string): PackageHolder {
  return {
    name: lender.name,
    async has(signal) {
      // Only the hash is kept: dozens of strangers may each send the largest manifest.
      const hasher = new Bun.CryptoHasher("sha256");
      const bounded = AbortSignal.any([signal, AbortSignal.timeout(EXTRA_MS_MAX)]);
      const take = (chunk: Uint8Array) => void hasher.update(chunk);
      if (!await borrowInto(take, lender, `manifests/${sha256}`, MANIFEST_BYTES_MAX, bounded)) return false;
      if (hasher.digest("hex") === sha256) return true;
      throw new CellError("DATA_LOSS", "its manifest has a wrong hash");
    },
    async download(signal, onBytes) {
      await storeArchive(sha256, counted(borrowItem(lender, `packages/${sha256}`, signal), onBytes));
      return true;
    },
    source: (seals, signal) => borrowSource(lender, sha256, seals, signal),
  };
}

/** Git sends a commit whole, so a mirror cannot be asked for the manifest alone. */
function mirrorHolder(mirror: GitMirror, sha256: string): PackageHolder {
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

function notDelivered(title: string, sha256: string, setbacks: readonly Setback[]): CellError {
  const isDamaged = setbacks.some(({ error }) => DAMAGE.includes(error.code));
  const lines = setbacks.slice(0, NAMED_MAX).map((setback) => `\n  ${reasonOf(setback)}`);
  return new CellError(
    isDamaged ? "DATA_LOSS" : "UNAVAILABLE",
    `fetching ${title}: no mirror and no peer has ${isDamaged ? "a whole copy of " : ""}its package ` +
      `${sha256.slice(0, 8)}${lines.join("")}`,
  );
}

/** The holder's name and its failure. The archive's errors are worded for a sender. */
function reasonOf({ holder, error: { message } }: Setback): string {
  const why = message.replace(/^storing a package that was sent: /, "").replace(/\. Send it again\.$/, "");
  return why.startsWith(`${holder}: `) ? why : `${holder}: ${why}`;
}
