import { existsSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { CellError, shellText, tolerating } from "../base/mod.ts";
import { CONFIG_FILE } from "../package/mod.ts";
import { alembicUrlTodos } from "./alembic_url.ts";
import { COMPOSE, DOCKERFILE, isComposeImport, isImportBeside, productionFile, surveyCompose } from "./compose/mod.ts";
import { sqliteTableTodos, withDatabases, withTables } from "./databases/mod.ts";
import { LANGUAGE_KINDS, MKDOCS_KIND, PLATFORM_KINDS, PROCFILE, unreadSourceTodos } from "./languages/mod.ts";
import { omissionTodos } from "./omissions.ts";
import { otherPlatformTodos } from "./other_platforms.ts";
import { withOwnImage } from "./own_image.ts";
import { withPrebuiltJars } from "./prebuilt_jars.ts";
import { type Import, ProjectFolder, type ProjectKind } from "./proposal/mod.ts";
import { unrunMigrationTodos } from "./unrun_migrations.ts";
import { exampleFileTodos, withExampleSettings, withMissingVariables } from "./variables/mod.ts";

/** The kinds whose file lists several processes. A deploy without settings would run only one of them. */
const APPLICATION_KINDS: readonly ProjectKind[] = [COMPOSE, PROCFILE];

/** The table of kinds. The first row that proposes something wins. Beside a program, MkDocs makes only its manual. */
const PROGRAM_KINDS: readonly ProjectKind[] = [PROCFILE, ...PLATFORM_KINDS, ...LANGUAGE_KINDS, DOCKERFILE, MKDOCS_KIND];
const KINDS: readonly ProjectKind[] = [COMPOSE, ...PROGRAM_KINDS];
/** The kinds whose file alone shows that a folder is a project. */
const PROJECT_KINDS: readonly ProjectKind[] = KINDS.filter((kind) => !PLATFORM_KINDS.includes(kind));
const FROM_COMMENT = "Imported with --from ";

/**
 * Proposes the settings of a project, or of its file `from`. Throws INVALID_ARGUMENT if it is of no known kind, or has a
 * malformed file.
 */
export function proposeImport(project: ProjectFolder, from?: string): Import {
  const found = proposeSettings(project, from);
  // A deploy watches `project` for the files that the settings depend on, and the search for omissions reads all sources.
  const unwatched = new ProjectFolder(project.path);
  const completed = withMissingVariables(unwatched, found);
  const todos = [
    ...exampleFileTodos(unwatched, found),
    ...completed.todos,
    ...omissionTodos(unwatched, found, PROGRAM_KINDS),
    ...unrunMigrationTodos(unwatched, found),
    ...alembicUrlTodos(unwatched),
    ...otherPlatformTodos(unwatched, found),
    ...sqliteTableTodos(unwatched, found),
    ...unreadSourceTodos(unwatched),
  ];
  return { ...completed, todos: todos.toSorted((a, b) => Number(b.isEssential) - Number(a.isEssential)) };
}

/** Like `proposeImport`, without the search for omissions, which reads all sources. */
export function proposeSettings(project: ProjectFolder, from?: string): Import {
  const earlier = tolerating(CellError, () => project.text(CONFIG_FILE));
  const chosen = from ?? chosenIn(project, earlier);
  const found = chosen === undefined ? guessed(project, earlier) : fromFile(project, chosen);
  const configured = found.kind === COMPOSE.name ? found : withExampleSettings(project, found);
  return withTables(project, withPrebuiltJars(project, configured));
}

/**
 * Repeats the import of a Compose file whose `cell.toml` has lost the comment that says how it was read. The program
 * beside that file was imported with it if its settings exist.
 */
export function proposeWithCompose(project: ProjectFolder, file: string): Import {
  const beside = guessed(project, undefined);
  const hasProgram = beside.files.some(({ folder, settings }) =>
    settings.some(({ key }) => key === "source") && project.hasFile(join(folder, CONFIG_FILE))
  );
  return hasProgram ? beside : fromFile(project, file);
}

/** The file that `--from` has chosen for the existing settings. `cell secret import` and a deploy read the same file. */
function chosenIn(project: ProjectFolder, earlier = ""): string | undefined {
  const file = earlier.split("\n").find((line) => line.startsWith(`# ${FROM_COMMENT}`))?.slice(FROM_COMMENT.length + 2);
  return file !== undefined && project.hasFile(file) ? file : undefined;
}

function guessed(project: ProjectFolder, earlier: string | undefined): Import {
  const [file] = markersIn(project, [COMPOSE]);
  const services = file === undefined ? [] : surveyCompose(project, file);
  const forProduction = earlier === undefined ? productionFile(project, services) : undefined;
  if (forProduction !== undefined) return fromFile(project, forProduction);
  const roles = services.map(({ role }) => role);
  // Without a server, an unknown image is more likely the product than something that a program needs.
  const isWhole = roles.includes("program") || (roles.includes("other") && !roles.includes("server")) ||
    isComposeImport(earlier ?? "");
  const own = isWhole && file !== undefined ? undefined : ownProgram(project);
  if (own !== undefined) {
    // Settings that were written without the Compose file stay valid.
    const joins = file !== undefined && (earlier === undefined || isImportBeside(earlier));
    const proposal = withDatabases(project, own, joins ? { file, services } : undefined);
    return { ...own, ...proposal, composeFile: joins ? file : undefined };
  }
  if (file === undefined) throw new CellError("INVALID_ARGUMENT", `importing ${project.path}: ${whyUnknown(project)}`);
  return { ...COMPOSE.propose(project, file)!, kind: COMPOSE.name, from: file, composeFile: file };
}

function ownProgram(project: ProjectFolder): Import | undefined {
  for (const kind of PROGRAM_KINDS) {
    const [from = kind.findMarker?.(project)] = markersIn(project, [kind]);
    const proposal = from && !kind.yields?.(project) && kind.propose(project, from);
    if (proposal) return { ...withOwnImage(project, proposal, from), kind: kind.name, from };
  }
  return undefined;
}

function fromFile(project: ProjectFolder, given: string): Import {
  const refused = (why: string): CellError => new CellError("INVALID_ARGUMENT", `importing ${given}: ${why}`);
  const from = relative(project.path, project.hasFile(given) ? resolve(project.path, given) : resolve(given));
  if (from.startsWith("../") || !project.hasFile(from)) {
    throw refused(`${existsSync(given) ? "" : "there is no such file; "}expected a file in ${project.path}`);
  }
  const named = (file: string): ProjectKind[] => KINDS.filter(({ markers }) => markers.includes(file));
  const kinds = named(from).length > 0 ? named(from) : KINDS.filter((kind) => kind.otherNames?.test(basename(from)));
  for (const kind of kinds) {
    const proposal = kind.propose(project, from);
    if (proposal === undefined) continue;
    const whole = kind === COMPOSE ? proposal : withDatabases(project, withOwnImage(project, proposal, from));
    const files = whole.files.map(({ folder, settings }) => ({
      folder,
      settings: folder === "." ? [{ table: settings[0]!.table, comment: FROM_COMMENT + from }, ...settings] : settings,
    }));
    return { ...whole, files, kind: kind.name, from, composeFile: kind === COMPOSE ? from : undefined };
  }
  if (kinds.length > 0) throw refused("found no program to run. Write its command into a Procfile, and import that");
  if (named(basename(from)).length > 0) throw refused(`import its folder: cell import ${shellText(dirname(given))}`);
  throw refused(`expected a file such as ${firstMarkers()}`);
}

function firstMarkers(): string {
  return [...new Set(PROJECT_KINDS.map(({ markers }) => markers[0]))].join(", ");
}

/** The files of a project that indicate one of these kinds, at most one for each. */
export function markersIn(project: ProjectFolder, kinds: readonly ProjectKind[] = PROJECT_KINDS): string[] {
  return [...new Set(kinds.flatMap(({ markers }) => markers.find((name) => project.hasFile(name)) ?? []))];
}

/** A project's Compose file and Procfile. */
export function processListsIn(project: ProjectFolder): string[] {
  return markersIn(project, APPLICATION_KINDS);
}

function whyUnknown(project: ProjectFolder): string {
  if (!project.hasFolder(".")) return "expected a folder";
  const found = markersIn(project);
  const inner = project.list(".").filter((folder) =>
    !folder.startsWith(".") &&
    PROJECT_KINDS.some(({ markers }) => markers.some((name) => project.hasFile(`${folder}/${name}`)))
  );
  const why = found.length > 0
    ? `found ${found.join(" and ")}, but no start script and no known framework`
    : `found none of ${firstMarkers()}`;
  if (project.hasFile("main.go")) {
    return "found main.go, but no go.mod. Run go mod init and go mod tidy, and import again";
  }
  const advice = inner.length > 0
    ? `Import a folder below it: ${inner.join(", ")}`
    : 'Write the command into a Procfile, as "web: COMMAND", and import again';
  return `${why}. ${advice} (cell help guide import)`;
}
