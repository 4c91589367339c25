import { accessSync, constants, statSync } from "node:fs";
import { basename, dirname, extname, resolve } from "node:path";
import { CellError, didYouMean, errorCode } from "../../base/mod.ts";
import { effectiveUserId, namesIfReadable, whyUnloadable } from "../../host/sys/mod.ts";
import { describeUser } from "../../host/file_trust/mod.ts";

/** The file extensions that both the runtime and the schema reader support. */
const EXTENSIONS: readonly string[] = [".ts", ".tsx", ".mts", ".cts", ".js", ".jsx", ".mjs", ".cjs"];

/** The absolute path of a source file. Throws INVALID_ARGUMENT when it is not there or cannot be one. */
export function resolveSourceFile(file: string): string {
  const path = resolve(file);
  let isDirectory: boolean;
  try {
    isDirectory = statSync(path).isDirectory();
    accessSync(path, constants.R_OK);
  } catch (error) {
    if (errorCode(error) === "EACCES") {
      const user = describeUser(effectiveUserId());
      const why = `this command runs as ${user}, who may not read it. Open the file and its folders to that user.`;
      throw refused(file, why, error);
    }
    if (errorCode(error) !== "ENOENT") throw refused(file, (error as Error).message, error);
    const near = didYouMean(basename(path), sourcesIn(dirname(path)));
    throw refused(file, `there is no such file.${near}`, error);
  }
  if (isDirectory) {
    const [example] = sourcesIn(path);
    const advice = example === undefined ? "" : ` Did you mean ${resolve(path, example)}?`;
    throw refused(file, `it is a folder. Name a file in it.${advice}`);
  }
  if (!EXTENSIONS.includes(extname(path))) {
    throw refused(file, `it is not a TypeScript file: its name ends with none of ${EXTENSIONS.join(" ")}`);
  }
  const why = whyUnloadable(path);
  if (why !== undefined) throw refused(file, why);
  return path;
}

function sourcesIn(folder: string): string[] {
  return namesIfReadable(folder).filter((name) => EXTENSIONS.includes(extname(name)) && !name.endsWith(".d.ts")).sort();
}

function refused(file: string, why: string, cause?: unknown): CellError {
  return new CellError("INVALID_ARGUMENT", `reading ${file}: ${why}`, { cause });
}
