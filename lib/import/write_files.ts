import { lstatSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { CellError, orElse, toCellError, tolerating } from "../base/mod.ts";
import { CONFIG_FILE, configFile } from "../package/mod.ts";
import { assertNoLink, type ProjectFolder, type Proposal, tomlText } from "./proposal/mod.ts";

/** Begins the comment in an application's file that lists the services of its import, also those that the user has removed. */
export const IMPORTED_SERVICES = "# Imported services:";

/** A proposed file, compared with the project. */
export interface PlannedFile {
  /** Relative to the project. */
  readonly path: string;
  readonly text: string;
  readonly state: "new" | "same" | "differs";
}

/** Formats the files of a proposal, and compares them with the existing ones. */
export function planFiles(project: ProjectFolder, { files, otherFiles = [], keepsFiles }: Proposal): PlannedFile[] {
  const formatted = files.map(({ folder, settings }) => {
    const path = relative(project.path, configFile(join(project.path, folder)));
    const found = tolerating(CellError, () => project.text(path));
    // Cell 0.4.0 wrote no `disposable`, and its nodes refuse the key. A file without it is not out of date.
    const lacksDisposable = found !== undefined && !/^disposable\b/m.test(found);
    const text = tomlText(settings.filter(({ key }) => key !== "disposable" || !lacksDisposable));
    if (folder !== "." || files.length === 1) return { path, text };
    const names = files.filter((one) => one.folder !== ".").map((one) => basename(one.folder));
    // An existing list stays, so that a new service does not make the file differ.
    const lists = found === undefined ? [`${IMPORTED_SERVICES} ${names.join(" ")}`] : serviceLists(found);
    return { path, text: text + lists.map((line) => `${line}\n`).join("") };
  });
  return [...formatted, ...otherFiles].map(({ path, text }) => {
    const file = join(project.path, path);
    if (orElse(() => lstatSync(file), undefined) === undefined) return { path, text, state: "new" };
    const found = tolerating(CellError, () => project.text(path));
    return found !== undefined && (keepsFiles || found === text)
      ? { path, text: found, state: "same" }
      : { path, text, state: "differs" };
  });
}

/** The services that the user has seen at an import. One of them without a folder was declined. */
export function importedServices(project: ProjectFolder): string[] {
  return serviceLists(tolerating(CellError, () => project.text(CONFIG_FILE)) ?? "")
    .flatMap((line) => line.slice(IMPORTED_SERVICES.length).split(/[\s,]+/));
}

function serviceLists(text: string): string[] {
  return text.split("\n").filter((line) => line.startsWith(IMPORTED_SERVICES));
}

/** Writes all new files or none. Throws ALREADY_EXISTS if a file differs, and FAILED_PRECONDITION if a write fails. */
export function writeFiles(project: ProjectFolder, files: readonly PlannedFile[]): void {
  const differing = files.filter(({ state }) => state === "differs").map(({ path }) => path);
  if (differing.length > 0) {
    throw new CellError(
      "ALREADY_EXISTS",
      `importing ${project.path}: other settings already exist in ${differing.join(", ")}, so nothing was written. ` +
        "To replace them, remove those files and import again. To compare them: cell import --dry-run",
    );
  }
  const created: string[] = [];
  try {
    for (const { path, text } of files.filter(({ state }) => state === "new")) {
      const file = join(project.path, path);
      assertNoLink(project, dirname(path));
      // A deploy ignores settings that other users can change, so the modes do not rely on the umask.
      const folder = mkdirSync(dirname(file), { recursive: true, mode: 0o755 });
      if (folder !== undefined) created.push(folder);
      writeFileSync(file, text, { flag: "wx", mode: text.startsWith("#!") ? 0o755 : 0o644 });
      created.push(file);
    }
  } catch (error) {
    for (const path of created) rmSync(path, { recursive: true, force: true });
    throw new CellError("FAILED_PRECONDITION", `importing ${project.path}: ${toCellError(error).message}`, {
      cause: error,
    });
  }
}
