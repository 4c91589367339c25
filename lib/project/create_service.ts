import { closeSync, existsSync, lstatSync, mkdirSync, openSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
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
import { DEFAULT_COMPILER_OPTIONS } from "./check/mod.ts";

/** The rest of `.cell` is committed: a clone builds with it while no other service runs. */
const IGNORED = "node_modules/\n";

/** What `createService` made. */
export interface CreatedService {
  /** The service's file. */
  file: string;
  /** Everything that is new, the declarations left out. */
  created: string[];
  /** What was there already and stays as it is. */
  kept: string[];
  /** What the user has to do so that editors know "cell". */
  advice: string | undefined;
}

/**
 * Makes a service in a folder: its file, and what an editor needs unless it is there. Throws ALREADY_EXISTS before
 * anything is written when the service's file exists.
 */
export async function createService(name: string, folder: string): Promise<CreatedService> {
  assertServiceName(name);
  const root = resolve(folder);
  const file = join(root, `${name}.ts`);
  if (existsSync(file)) {
    throw new CellError(
      "ALREADY_EXISTS",
      `${file} exists already and is left as it is. Choose another name or folder.`,
    );
  }
  refuseForeignTypes(root);
  const created: string[] = [];
  try {
    return await writeService(name, file, created);
  } catch (error) {
    // A file that stays would refuse the next try, and may be empty.
    for (const path of created) rmSync(path, { force: true });
    if (error instanceof CellError) throw error;
    throw new CellError("FAILED_PRECONDITION", `making the service ${name}: ${toCellError(error).message}`, {
      cause: error,
    });
  }
}

/** Adds each file to `created` as soon as it exists. */
async function writeService(name: string, file: string, created: string[]): Promise<CreatedService> {
  const root = dirname(file);
  const kept: string[] = [];
  const write = (path: string, text: string): void => {
    if (path !== file && existsSync(path)) return void kept.push(path);
    // "wx" fails where somebody else has made the file since.
    const fd = openSync(path, "wx");
    created.push(path);
    try {
      writeFileSync(fd, text);
    } finally {
      closeSync(fd);
    }
  };
  mkdirSync(root, { recursive: true });
  write(file, serviceText(name));
  // A new one would hide the one above from this folder.
  write(configFileOf(file) ?? join(root, "tsconfig.json"), configurationText());
  if (kept.length === 0 && !existsSync(join(root, ".gitignore"))) write(join(root, ".gitignore"), IGNORED);
  const project = created.length > 1 ? root : projectFolder(file);
  writeSdkDeclaration(project);
  writeTestDeclaration(project);
  if (!hasInstalledRuntimeTypes(file)) await writeRuntimeTypes(join(typesFolder(project), "node_modules"));
  // In a shared folder the programs of other users would find it.
  if (!canOthersAddTo(project, usersThatCount(file))) await provideSdk(project, file);
  const configFile = kept.length === 0 ? undefined : configFileOf(file);
  const editor = configFile === undefined
    ? {}
    : await pointToTypes(project, await readProjectConfig(configFile), realpathSync(file));
  return { file, created: [...created, ...[editor.created ?? []].flat()], kept, advice: editor.advice };
}

/** In a folder of several users somebody else may have made `.cell`, and what it holds leads anywhere. */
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
      // What somebody installs goes before what lies there from the beginning.
      typeRoots: ["node_modules/@types", ".cell/types/node_modules/@types"],
    },
    include: ["**/*.ts", ".cell/types/*.d.ts"],
  };
  const text = JSON.stringify(configuration, null, 2);
  // Short lists on one line, as people write them.
  return text.replace(/\[[^\]]*\]/g, (list) => list.replace(/\s*\n\s*/g, " ").replace("[ ", "[").replace(" ]", "]")) +
    "\n";
}
