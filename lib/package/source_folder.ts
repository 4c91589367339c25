import { realpathSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { CellError, orElse } from "../base/mod.ts";
import { configFile, type ServiceConfig } from "./config/mod.ts";

/** A service's configuration, and the folder of its `cell.toml`. */
export interface ConfiguredFolder {
  readonly folder: string;
  readonly config: ServiceConfig;
}

/**
 * Returns the folder that is built and packed, and to which the paths of the `cell.toml` are relative. Throws
 * INVALID_ARGUMENT if `[cell] source` names no folder.
 */
export function sourceFolder({ folder, config: { source } }: ConfiguredFolder): string {
  if (source === undefined) return folder;
  const path = resolve(realpathSync(folder), source);
  if (orElse(() => statSync(path).isDirectory(), false)) return realpathSync(path);
  throw new CellError("INVALID_ARGUMENT", `${configFile(folder)}: [cell] source: there is no folder ${path}`);
}
