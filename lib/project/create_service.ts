import { existsSync, lstatSync, mkdirSync, openSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { CellError, toCellError } from "../base/mod.ts";
import { assertServiceName } from "../host/home/mod.ts";
import { configFileOf } from "../schema/typescript/mod.ts";
import { canOthersAddTo, describeUser, usersThatCount } from "../host/file_trust/mod.ts";
import {
  hasInstalledRuntimeTypes,
  pointToTypes,
  projectFolder,
  provideSdk,
  readProjectConfig,
  typesFolder,
  writeRuntimeTypes,
  writeSdkDeclaration,
  writeTestDeclaration,
} from "./editor_setup/mod.ts";
import { APP_MAIN_FILE, appFiles } from "./app_template.ts";
import { DEFAULT_COMPILER_OPTIONS } from "./check/mod.ts";
import { ownedFile } from "../host/sys/mod.ts";
import { findServiceFolders, recordAppTypes, typedEntries } from "./app/mod.ts";

/**
 * The text of a new project's .gitignore. `.cell/types` is meant to be committed, so that a clone builds while the
 * services that it imports are not running.
 */
const IGNORED = "node_modules/\n.env\n";

/** The result of `createService` or `createApp`. */
export interface CreatedService {
  /** The service's file. */
  file: string;
  /** The files that were created, except the declarations. */
  created: string[];
  /** The files that already existed and were left unchanged. */
  kept: string[];
  /** Instructions for the user, if editors cannot find the module "cell" yet. */
  advice: string | undefined;
}

/**
 * Creates a service's file in a folder, and any missing editor configuration. Throws ALREADY_EXISTS, before writing
 * anything, if the service's file exists.
 */
export function createService(name: string, folder: string): Promise<CreatedService> {
  const main = `${name}.ts`;
  return create(name, resolve(folder), { kind: "service", main, files: { [main]: serviceText(name) } });
}

/** Makes an application of two services, like `createService`. Throws ALREADY_EXISTS if any of its files exists. */
export function createApp(name: string, folder: string): Promise<CreatedService> {
  return create(name, resolve(folder), { kind: "application", main: APP_MAIN_FILE, files: appFiles(name) });
}

/** Adds only the editor's settings to a project whose services are written already. `file` is one of them. */
export function createEditorSettings(folder: string, file: string): Promise<CreatedService> {
  return create(undefined, resolve(folder), { kind: "settings", main: relative(folder, file), files: {} });
}

interface Template {
  readonly kind: "service" | "application" | "settings";
  /** The text of each file, by relative path. */
  readonly files: Readonly<Record<string, string>>;
  /** The file for which the editor is set up. */
  readonly main: string;
}

async function create(name: string | undefined, root: string, template: Template): Promise<CreatedService> {
  if (name !== undefined) assertServiceName(name);
  const taken = Object.keys(template.files).map((path) => join(root, path)).find((path) => existsSync(path));
  if (taken !== undefined) {
    throw new CellError(
      "ALREADY_EXISTS",
      `${taken} exists already and is left as it is. Choose another name or folder.`,
    );
  }
  refuseForeignTypes(root);
  const created: string[] = [];
  try {
    return await writeTemplate(root, template, created);
  } catch (error) {
    // Remove the partial result: a leftover file would block the next attempt, and may be empty.
    for (const path of created) rmSync(path, { force: true });
    if (error instanceof CellError) throw error;
    const attempt = `making the ${template.kind} ${name ?? `of ${root}`}`;
    throw new CellError("FAILED_PRECONDITION", `${attempt}: ${toCellError(error).message}`, { cause: error });
  }
}

/**
 * Writes a template's files and the editor configuration into `root`. Appends each path to `created` at once, so that
 * the caller can clean up after a failure.
 */
async function writeTemplate(
  root: string,
  { kind, files, main }: Template,
  created: string[],
): Promise<CreatedService> {
  const file = join(root, main);
  const kept: string[] = [];
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(path), { recursive: true });
    // "wx" fails if another process has created the file meanwhile.
    using opened = ownedFile(openSync(path, "wx"));
    created.push(path);
    writeFileSync(opened.fd, text);
  };
  for (const [path, text] of Object.entries(files)) write(join(root, path), text);
  // Reuse a tsconfig.json from a parent folder, which a new one would shadow.
  const tsconfig = configFileOf(file) ?? join(root, "tsconfig.json");
  if (existsSync(tsconfig)) kept.push(tsconfig);
  else write(tsconfig, configurationText());
  if (kept.length === 0 && !existsSync(join(root, ".gitignore"))) write(join(root, ".gitignore"), IGNORED);
  const project = kept.length === 0 ? root : projectFolder(file);
  writeSdkDeclaration(project);
  writeTestDeclaration(project);
  if (!hasInstalledRuntimeTypes(file)) await writeRuntimeTypes(join(typesFolder(project), "node_modules"));
  // Do not write `node_modules/cell` into a folder that other users can write to, since their programs would import it
  // too.
  if (!canOthersAddTo(project, usersThatCount(file))) await provideSdk(project, file);
  // Declare the services for each other, so that `tsc` passes before the first `cell check`.
  if (kind === "application") await recordAppTypes(typedEntries(findServiceFolders(root)), async () => undefined);
  const configFile = kept.length === 0 ? undefined : configFileOf(file);
  const editor = configFile === undefined
    ? {}
    : await pointToTypes(project, await readProjectConfig(configFile), realpathSync(file));
  return { file, created: [...created, ...[editor.created ?? []].flat()], kept, advice: editor.advice };
}

/** Throws if `.cell` belongs to another user. In a shared folder, its contents could point anywhere. */
function refuseForeignTypes(root: string): void {
  const folder = join(root, ".cell");
  const owner = lstatSync(folder, { throwIfNoEntry: false })?.uid;
  if (owner === undefined || usersThatCount(root).has(owner)) return;
  throw new CellError(
    "PERMISSION_DENIED",
    `making a service in ${root}: ${folder} belongs to ${describeUser(owner)}. Choose a folder of your own.`,
  );
}

function serviceText(name: string): string {
  return `/** Greets whoever asks. */
export async function greet({ name }: { name: string }) {
  return { greeting: \`Hello, \${name}!\` };
}

/** Counts down to zero, one number a second. */
export async function* countdown(from: number) {
  for (let left = from; left >= 0; left--) {
    yield left;
    if (left > 0) await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}

// Every exported function is a method. Try:
//   cell run ${name}.ts
//   cell call ${name} greet name=World
//   cell call ${name} countdown 3
// Another service calls them with: import { greet } from "cell:${name}";
`;
}

function configurationText(): string {
  const configuration = {
    compilerOptions: {
      ...DEFAULT_COMPILER_OPTIONS,
      types: ["bun"],
      // Types that the user installs take precedence over Cell's own.
      typeRoots: ["node_modules/@types", ".cell/types/node_modules/@types"],
    },
    include: ["**/*.ts", ".cell/types/*.d.ts"],
  };
  const text = JSON.stringify(configuration, null, 2);
  // Short lists on one line, as people write them.
  return text.replace(/\[[^\]]*\]/g, (list) => list.replace(/\s*\n\s*/g, " ").replace("[ ", "[").replace(" ]", "]")) +
    "\n";
}
