import { version } from "../../package.json" with { type: "json" };
import { CellError, toCellError } from "../base/mod.ts";
import { isOffered, storedSourceFile, storeSource } from "../package/mod.ts";
import {
  buildIsolated,
  earlierRuntime,
  hadEarlierRuntime,
  type PackageSource,
  sourceBytes,
  sourceOfBytes,
  type SourceProvider,
} from "./build/mod.ts";
import type { PublishedRelease } from "./core/mod.ts";
import { peerSourceProviders } from "./peers/mod.ts";
import { assertSigned, bytesIfThere, signedSources } from "./authors/mod.ts";

/** A signed source that was rebuilt into the signed package. */
export interface Verification {
  readonly source: PackageSource;
  /** The name of the mirror or peer that delivered the source. */
  readonly from: string;
  /** A warning for each earlier provider that failed or had a different source. */
  readonly warnings: readonly string[];
}

/** The provider of the sources that this machine has published, installed or verified. */
const THIS_MACHINE: SourceProvider = {
  name: "this machine",
  async fetchSource(sha256) {
    const bytes = bytesIfThere(storedSourceFile(sha256));
    return bytes && sourceOfBytes(bytes);
  },
};

/**
 * Fetches a release's signed source from each provider in turn, and rebuilds it without running its code. Throws
 * DATA_LOSS if no source that was found gives the signed package, UNAVAILABLE if none was found, and
 * FAILED_PRECONDITION if the release has no signed source.
 */
export async function verifyRelease(
  release: PublishedRelease,
  mirrors: readonly SourceProvider[],
  buildCommand: readonly string[],
): Promise<Verification> {
  const title = `${release.service} ${release.release}`;
  const seals = signedSources(release);
  if (seals.length === 0) throw new CellError("FAILED_PRECONDITION", `${title}: its author has signed no source`);
  const warnings: string[] = [];
  let isFound = false;
  for await (const provider of providersOf(release, mirrors)) {
    try {
      const source = await provider.fetchSource(release.package);
      if (source === undefined) continue;
      isFound = true;
      // Check the source's own signed hash too. The package's hash does not cover cell.toml's dependencies, nor files
      // that the build leaves unread.
      const bytes = sourceBytes(source);
      assertSigned(bytes, seals);
      const sha256 = await rebuiltHash(release, source, buildCommand);
      if (sha256 === release.package) {
        if (isOffered(sha256)) storeSource(sha256, bytes);
        return { source, from: provider.name, warnings };
      }
      warnings.push(`the source from ${provider.name} builds the package ${sha256.slice(0, 8)}`);
    } catch (error) {
      const { code, message } = toCellError(error);
      isFound ||= code === "DATA_LOSS";
      warnings.push(message.includes(provider.name) ? message : `the source from ${provider.name}: ${message}`);
    }
  }
  if (!isFound) {
    throw new CellError("UNAVAILABLE", [`${title}: no mirror and no peer has its source`, ...warnings].join("\n"));
  }
  const versions = release.cell === version
    ? []
    : [`cell ${release.cell} built it, and this is cell ${version}: try that version`];
  const summary = `${title}: no source gives the signed package ${release.package.slice(0, 8)}`;
  throw new CellError("DATA_LOSS", [summary, ...warnings, ...versions].join("\n"));
}

/** Builds a release's source, with the bundler of the release's time if today's gives other bytes. */
async function rebuiltHash(
  release: PublishedRelease,
  source: PackageSource,
  command: readonly string[],
): Promise<string> {
  const { sha256 } = await buildIsolated(source, command);
  if (sha256 === release.package || !hadEarlierRuntime(release.cell)) return sha256;
  return (await buildIsolated(source, command, await earlierRuntime())).sha256;
}

/** Yields the source providers in order. Peers are looked up only if no mirror had the source. */
async function* providersOf(
  release: PublishedRelease,
  mirrors: readonly SourceProvider[],
): AsyncGenerator<SourceProvider> {
  yield* [THIS_MACHINE, ...mirrors];
  yield* peerSourceProviders(release);
}
