import { MIB, MINUTE, SECOND } from "../../base/mod.ts";
import type { Method, Type } from "../../schema/mod.ts";

/** One file of sealed settings. */
export const SEALED_FILE_BYTES_MAX = 1 * MIB;

const name: Type = { kind: "string", maxLength: 128 };
const bytes: Type = { kind: "bytes", maxLength: SEALED_FILE_BYTES_MAX };

/** The calls between two agents about the packages and sealed settings of kept services. */
export interface ArtifactPeer {
  /** Fetches a release's package and settings from the calling node, and keeps them. `settings` is empty for none. For managers. */
  holdLoad(service: string, sha256: string, settings: string): Promise<void>;
  /** The archive of a package. NOT_FOUND: this node does not have it. */
  keptPackage(sha256: string): AsyncGenerator<Uint8Array, void, void>;
  /** A file of sealed settings; no bytes if this node does not have it. It is sealed for the caller, too, if that may read it. */
  sealedFile(id: string): Promise<Uint8Array>;
}

/** Answers `ArtifactPeer`. `caller` is the id of the node that asks. */
export interface ArtifactHost {
  hold(load: { service: string; package: string; settings?: string | undefined }, caller: string): Promise<void>;
  servePackage(sha256: string): AsyncGenerator<Uint8Array, void, void>;
  serveFile(id: string, caller: string): Uint8Array;
}

/** The methods of `ArtifactPeer`, for `PEER_SCHEMA`. */
export const ARTIFACT_METHODS: { readonly [Name in keyof ArtifactPeer]: Omit<Method, "gene"> } = {
  holdLoad: {
    params: [{ name: "service", type: name }, { name: "sha256", type: name }, { name: "settings", type: name }],
    result: { kind: "undefined" },
    idempotent: true,
    // The largest package, over the uplink of a home.
    timeoutMs: 10 * MINUTE,
  },
  keptPackage: { params: [{ name: "sha256", type: name }], result: bytes, resultStream: true },
  sealedFile: { params: [{ name: "id", type: name }], result: bytes, idempotent: true, timeoutMs: 10 * SECOND },
};
