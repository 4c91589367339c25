import type { PeerApi } from "../../cluster/peer_api/mod.ts";
import type { Reader } from "./secret_envelope.ts";

/** References to a release's package and settings, which are too large for its record. */
export interface ArtifactSet {
  readonly service: string;
  /** SHA-256 of the package. */
  readonly package: string;
  /** The hash that identifies the release's encrypted variables and secrets; undefined if it has none. */
  readonly settings?: string | undefined;
  /** The ids of the only nodes that store it for others. @default any node */
  readonly holders?: readonly string[] | undefined;
}

/** The artifact set of a release that the cluster keeps. */
export interface KeptArtifactSet extends ArtifactSet {
  /** Whether this is the release that runs, or is being rolled out. */
  readonly isCurrent: boolean;
  /** Whether this release is restored if the release on trial fails. */
  readonly isFallback?: boolean | undefined;
}

/** The view of the cluster that `ArtifactManager` needs. */
export interface ClusterPort {
  /** This node. */
  self(): Reader;
  /** Returns the other live nodes whose version supports the fleet. */
  others(): readonly Reader[];
  /** The nodes that may run a service by its current conditions, alive or not. */
  readersOf(service: string): readonly Reader[];
  /**
   * Reports whether `node` accepts the authors of the service's records as managers. Only such nodes store its
   * artifacts.
   */
  isObeyedBy(service: string, node: string): boolean;
  /** Reports whether a package belongs to a release of the cluster whose authors this node accepts as managers. */
  keeps(sha256: string): boolean;
  /** The id of a service's first release, if that has failed and no other has come since. */
  failedFirstOf(service: string): string | undefined;
  /**
   * Returns the hashes of the encrypted settings of all releases that are deployed on this node, whether or not a
   * cluster record lists them.
   */
  deployedSettings(): readonly string[];
  peer(node: string): Pick<PeerApi, "holdLoad" | "keptPackage" | "keptChanges" | "sealedFile" | "sealedForBackup">;
  log(line: string): void;
}

/** Local storage for packages, addressed by SHA-256. */
export interface PackageStore {
  /** Reports whether the package's folder exists, without verifying its content. */
  has(sha256: string): boolean;
  /** Reports whether the package is stored and its whole content matches the hash. */
  isWhole(sha256: string): Promise<boolean>;
  /** Returns the archive of a package, without the files that are the same in the package `base`. */
  read(sha256: string, base?: string): AsyncGenerator<Uint8Array, void, void>;
  /** Stores a package. Throws if the archive does not match the hash, and RESOURCE_EXHAUSTED if the disk is full. */
  store(sha256: string, archive: AsyncIterable<Uint8Array>, base?: string): Promise<unknown>;
}
