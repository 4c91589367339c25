import type { PeerApi } from "../../peer_api/mod.ts";
import type { Reader } from "./secret_envelope.ts";

/** The part of a release that does not fit into its record. */
export interface ArtifactSet {
  readonly service: string;
  /** SHA-256 of the package. */
  readonly package: string;
  /** The hash of its list of envelopes; undefined without variables and secrets. */
  readonly settings?: string | undefined;
}

/** The artifact set of a release that the cluster keeps. */
export interface KeptArtifactSet extends ArtifactSet {
  /** Whether this is the release that runs, or is being rolled out. */
  readonly isCurrent: boolean;
  /** Whether this release comes back if the one on trial fails. */
  readonly isFallback?: boolean | undefined;
}

/** The cluster, as far as artifacts need it. */
export interface ClusterPort {
  /** This node. */
  self(): Reader;
  /** The other nodes that are alive and know kept services. */
  others(): readonly Reader[];
  /** The nodes that may run a kept service by its current conditions, alive or not. */
  readersOf(service: string): readonly Reader[];
  /** Whether a node obeys the records of a service. No other node holds its artifacts. */
  isObeyedBy(service: string, node: string): boolean;
  /** Whether a package belongs to a release that this node obeys. */
  keeps(sha256: string): boolean;
  /** The id of a service's first release, if that has failed and no other has come since. */
  failedFirstOf(service: string): string | undefined;
  /** The settings of all releases that are deployed on this node, with or without a record. */
  deployedSettings(): readonly string[];
  peer(node: string): Pick<PeerApi, "holdLoad" | "keptPackage" | "sealedFile">;
  log(line: string): void;
}

/** Where packages lie. */
export interface PackageStore {
  /** Whether it has a folder: a quick check. */
  has(sha256: string): boolean;
  /** Whether every byte of it is right. */
  isWhole(sha256: string): Promise<boolean>;
  read(sha256: string): AsyncGenerator<Uint8Array, void, void>;
  /** Throws unless the archive is what the hash says, and RESOURCE_EXHAUSTED when the disk is full. */
  store(sha256: string, archive: AsyncIterable<Uint8Array>): Promise<unknown>;
}
