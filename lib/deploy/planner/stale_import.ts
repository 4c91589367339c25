/** Compares a project's `cell.toml` files with the Compose file, Procfile or Dockerfile from which they were imported. */
import { basename, dirname, join } from "node:path";
import { CellError, nameList, SECOND, shellText, tolerating } from "../../base/mod.ts";
import {
  type Import,
  IMPORTED_SERVICES,
  importedServices,
  planFiles,
  processListsIn,
  ProjectFolder,
  proposeSettings,
  workspaceOf,
} from "../../import/mod.ts";
import { CONFIG_FILE } from "../../package/mod.ts";
import { shownPath } from "../app/mod.ts";
import { laterFiles } from "./later_files.ts";

/** A copy of a project gives its files times that lie this close, in any order. */
const COPY_MS_MAX = 2 * SECOND;
const KINDS: readonly string[] = ["compose", "procfile", "dockerfile"];
const IMAGE_FILE = /^(?:docker|container)file$/i;
/** Matches the words of a command that builds one package of a workspace. */
const PACKAGE_BUILD = /\0--(?:prefix|dir|cwd)\0([^\0]+)\0(?:run\0)?build$/;
/** Matches a build that finds the packages itself. */
const BUILDS_WORKSPACE = /\b(?:turbo|nx|lerna|workspaces)\b|--filter|"-r"/;
/** Matches the lines that an import writes whatever its source says. */
const ALWAYS_WRITTEN = /^(?:#|$|name = |\[cell\.http\]$)/;

/** The result of `compareWithImport`. */
export interface ImportComparison {
  readonly warnings: string[];
  /** The absolute paths of the files whose values the import has carried over. */
  readonly carried: string[];
}

/** Notes which files an import reads. */
class WatchedFolder extends ProjectFolder {
  readonly read = new Set<string>();

  override text(path: string): string | undefined {
    const text = super.text(path);
    if (text !== undefined) this.read.add(path);
    return text;
  }
}

/**
 * Imports a project again in memory. Users edit the written files, so a difference counts only if a source of the import
 * is newer than all of them. A project whose services the import would put elsewhere was not imported, and gets no warning.
 */
export async function compareWithImport(folder: string): Promise<ImportComparison> {
  const project = new WatchedFolder(folder);
  const none = { warnings: [], carried: [] };
  // Most folders with a package.json were never imported, and reading their sources would slow each deploy down.
  const isOnlyPackage = processListsIn(project).length === 0 &&
    !project.list(".").some((name) => IMAGE_FILE.test(name));
  if (isOnlyPackage && workspaceOf(new ProjectFolder(folder)) === undefined) return none;
  // A file that cannot be imported may serve only the project's development.
  const proposal = tolerating(CellError, () => proposeSettings(project));
  if (proposal === undefined) return none;
  const { kind, from, composeFile } = proposal;
  const lists = [...KINDS.includes(kind) ? [from] : [], ...composeFile === undefined ? [] : [composeFile]];
  // The other kinds read the program's own files, which change all the time.
  const sources = kind === "compose" ? [...project.read] : lists;
  const unbuilt = unbuiltPackages(project, proposal);
  if (lists.length === 0) return { ...none, warnings: unbuilt };
  const files = planFiles(project, proposal).filter(({ path }) => basename(path) === CONFIG_FILE);
  const services = files.length === 1 ? files : files.filter(({ path }) => path !== CONFIG_FILE);
  if (services.every(({ state }) => state === "new")) return none;

  const shown = (path: string): string => shownPath(join(folder, path));
  const command = `cell import${shown(".") === "." ? "" : ` ${shellText(shown("."))}`} --dry-run`;
  const list = shown(composeFile ?? from);
  const seen = importedServices(project);
  const warnings = services.filter(({ state }) => state === "new").flatMap(({ path }) => {
    const name = basename(dirname(path));
    if (seen.includes(name)) return [];
    return `${list} has a service that is not deployed, because there is no ${
      shown(path)
    }. To see that file: ${command}. ` +
      `To do without it, add this line to ${shown(CONFIG_FILE)}: ${IMPORTED_SERVICES} ${name}`;
  });
  // The files of an earlier import cannot be compared, so only the times tell.
  const differing = files.filter(({ state }) => proposal.keepsFiles || state === "differs");
  if (differing.length > 0) {
    const present = files.filter(({ state }) => state !== "new").map(({ path }) => path);
    const later = await laterFiles(folder, sources, present);
    const lacking = differing.filter(({ path, text }) => lacksLine(project.text(path) ?? "", text));
    // A line that was removed from a Compose file looks like one that the user has added to a cell.toml.
    const changed = [...later].filter(([path, leadMs]) =>
      lacking.length > 0 || (leadMs > COPY_MS_MAX && (/\.ya?ml$/.test(path) || processListsIn(project).includes(path)))
    ).map(([path]) => shown(path));
    if (changed.length > 0) {
      const stale = (lacking.length > 0 ? lacking : differing).map(({ path }) => shown(path));
      warnings.push(
        `${nameList(changed)} changed after the import, and a deploy takes its settings only from cell.toml. ` +
          `Carry the change over to ${nameList(stale)}. To compare: ${command}`,
      );
    }
  }
  return {
    warnings: [...warnings, ...unbuilt],
    carried: kind === "compose" ? sources.map((path) => join(project.path, path)) : [],
  };
}

/** Names the packages of a workspace that a service has come to use since its import, and that its build lacks. */
function unbuiltPackages(project: ProjectFolder, { files }: Import): string[] {
  return files.flatMap(({ folder, settings }) => {
    const file = join(folder, CONFIG_FILE);
    const text = tolerating(CellError, () => project.text(file)) ?? "";
    if (!text.includes("Written by cell import") || BUILDS_WORKSPACE.test(text)) return [];
    const commands = settings.find(({ key }) => key === "build")?.value as readonly string[][] | undefined ?? [];
    return commands.flatMap((command) => {
      const path = PACKAGE_BUILD.exec(command.join("\0"))?.[1];
      if (path === undefined || text.includes(path)) return [];
      const config = shownPath(join(project.path, file));
      return `nothing builds the workspace package ${path}, so the deploy packs its last build. ` +
        `Add this after the install in [cell] build of ${config}: ${JSON.stringify(command)}`;
    });
  });
}

function lacksLine(found: string, proposed: string): boolean {
  const lines = new Set(found.split("\n").map((line) => line.trim()));
  return proposed.split("\n").map((line) => line.trim()).some((line) => !ALWAYS_WRITTEN.test(line) && !lines.has(line));
}
