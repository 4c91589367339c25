import { CellError, UsageError } from "../../lib/base/mod.ts";
import { parseEnvironment } from "../../lib/package/mod.ts";
import { warn } from "../terminal/warn.ts";
import { readEnvironmentFile } from "./env_file.ts";

/** The options `--env` and `--env-file`. */
export interface EnvOptions {
  env?: string[];
  envFile?: string[];
}

/** Returns the variables of `--env` and `--env-file`, or undefined if neither is given. */
export function environmentOf({ env, envFile }: EnvOptions): Record<string, string> | undefined {
  if (env === undefined && envFile === undefined) return undefined;
  const tell = (line: string): void => warn([line]);
  try {
    const files = (envFile ?? []).map((path) => parseEnvironment([], readEnvironmentFile(path), path, tell));
    return Object.fromEntries(
      [...files, parseEnvironment(env ?? [], undefined, undefined, tell)].flatMap(Object.entries),
    );
  } catch (error) {
    throw error instanceof CellError ? new UsageError(error.message) : error;
  }
}
