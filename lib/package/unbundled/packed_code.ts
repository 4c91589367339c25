import type { BunTsconfigOptions } from "../../schema/typescript/mod.ts";
import type { ServiceConfig } from "../config/mod.ts";
import type { TreeManifest } from "../format/mod.ts";
import type { FileContent } from "../store/mod.ts";

/** The input of `packCode`. */
export interface CodeRequest {
  /** The service's file, absolute. */
  readonly file: string;
  readonly config: ServiceConfig;
  /** The folder to which the paths of the `cell.toml` are relative, without links in its path. */
  readonly configFolder: string;
  /** The options from the service's tsconfig.json. */
  readonly options: BunTsconfigOptions;
  /** See `BuildOptions.trialCommand`. */
  readonly trialCommand: readonly string[] | undefined;
  /** See `BuildOptions.isPublished`. */
  readonly isPublished?: boolean | undefined;
  /** See `BuildOptions.macroCommand`. */
  readonly macroCommand?: readonly string[] | undefined;
  /** See `BuildOptions.opened`. */
  readonly opened?: readonly string[];
}

/** The code of a service as a package holds it. */
export interface PackedCode {
  readonly files: ReadonlyMap<string, FileContent>;
  /** The other services that the code imports, npm packages included. */
  readonly services: readonly string[];
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
  /** The layout of an unbundled package. Undefined for a bundle. */
  readonly tree?: TreeManifest;
  /**
   * Test-loads the npm packages from the stored package. Throws FAILED_PRECONDITION with the name of one that fails.
   */
  readonly tryStored?: (sha256: string) => Promise<void>;
}
