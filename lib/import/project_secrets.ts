import { realpathSync } from "node:fs";
import { relative, resolve } from "node:path";
import { CellError, tolerating } from "../base/mod.ts";
import { COMPOSE } from "./compose/mod.ts";
import { markersIn, proposeSettings, proposeWithCompose } from "./kinds.ts";
import { type Import, ProjectFolder, type Proposal } from "./proposal/mod.ts";

/** The values that a Compose project has for the secrets of its services. */
export interface ProjectSecrets {
  readonly secretOf: NonNullable<Proposal["secretOf"]>;
  /** The real paths of the files outside of the project that its Compose file has made Cell read. */
  readonly outsideFiles: readonly string[];
}

/** Whether a folder has a Compose file. */
export function hasComposeFile(folder: string): boolean {
  return markersIn(new ProjectFolder(folder), [COMPOSE]).length > 0;
}

/** Reads a Compose project as its import did, so that the secrets get the same names. Throws INVALID_ARGUMENT. */
export function readProjectSecrets(folder: string): ProjectSecrets {
  const project = new WatchedFolder(folder);
  const propose = (): Import => proposeSettings(project);
  // Without a Compose file of the usual names, `--from` may have chosen one.
  const [file] = markersIn(project, [COMPOSE]);
  const found = file === undefined ? tolerating(CellError, propose) : propose();
  const isForgotten = file !== undefined && found?.composeFile === undefined;
  const { composeFile, secretOf } = (isForgotten ? proposeWithCompose(project, file) : found) ?? {};
  if (composeFile === undefined) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `importing the secrets of ${project.path}: found no Compose file. ` +
        "For one with another name, cell.toml needs the line: # Imported with --from FILE\n" +
        "To set the variables of an env file: cell secret set SERVICE --env-file FILE",
    );
  }
  return { secretOf: secretOf!, outsideFiles: [...project.outsideFiles] };
}

/** Records each file that is read outside of the project, also through a link. */
class WatchedFolder extends ProjectFolder {
  readonly outsideFiles = new Set<string>();

  override exactText(path: string): string | undefined {
    const text = super.exactText(path);
    if (text === undefined) return undefined;
    const real = realpathSync(resolve(this.path, path));
    if (relative(realpathSync(this.path), real).startsWith("../")) this.outsideFiles.add(real);
    return text;
  }
}
