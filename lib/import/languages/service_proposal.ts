import { join } from "node:path";
import { buildVariables } from "../../project/build/mod.ts";
import { isPlaceholder, parseEnvironment } from "../../package/mod.ts";
import { isCommitted, productionValue, SIGNING_KEY, withPasswordVariables } from "../compose/mod.ts";
import { flyVariables } from "../platforms/mod.ts";
import {
  type ProjectFolder,
  type Proposal,
  type Setting,
  setting,
  SITE_PASSWORD,
  STAY_UP_LINE,
  type Todo,
} from "../proposal/mod.ts";
import { BUILD_FOLDER, type Command, type Recipe, when } from "./recipe.ts";

/** The files with a program's variables, the one for a server first. */
export const ENV_FILES: readonly string[] = [".env.production", ".env", ".env.local"];

type Variables = Record<string, string>;

/** The service that runs a recipe. */
export interface Placement {
  readonly name: string;
  readonly folder: string;
  /** Further settings, which follow the name. */
  readonly settings?: readonly Setting[];
}

/** Turns a recipe into the `cell.toml` of one service. Throws INVALID_ARGUMENT for a malformed `.env`. */
export function serviceProposal(project: ProjectFolder, given: Recipe, placement: Placement): Proposal {
  const { name, folder } = placement;
  const ofFly = given.command && flyVariables(project, name, given.image !== undefined);
  // An image listens at the port of its settings, and otherwise at the one that Cell sets.
  const { PORT: _port, ...env } = { ...productionModes(project, given), ...ofFly?.env, ...given.env } as Variables;
  const recipe = { ...given, env };
  const { title, image, build = [], data = [], caches = [], possibleData = [], http } = recipe;
  const { commands: [command, beforeRelease], secrets } = withPasswordVariables([recipe.command, recipe.beforeRelease]);
  const disposable = (recipe.disposable ?? caches).filter((cache) => !data.some((path) => path.startsWith(cache)));
  const file = join(folder, "cell.toml");
  const envFile = ENV_FILES.find((file) => secretNames(project, recipe, file).length > 0);
  const published = envFile === undefined ? [] : publishedKeys(project, recipe, envFile);
  const settings = [
    { table: "cell", comment: `${title}. Written by cell import; see cell help guide import.` },
    ...setting("cell", "name", name),
    ...placement.settings ?? [],
    ...setting("cell", "build", build, recipe.buildComment ?? "Runs on this machine at each deploy."),
    ...image ?? [],
    ...recipe.entry === undefined
      ? setting("cell", "command", command, recipe.commandComment)
      : setting("cell", "entry", recipe.entry, "Cell has its own Bun."),
    ...setting(
      "cell",
      "before_release",
      image && beforeRelease ? ["{entrypoint}", ...beforeRelease] : beforeRelease,
      "Runs on a node before each release starts.",
    ),
    ...setting("cell", "start_timeout", recipe.startTimeout),
    ...setting("cell", "files", recipe.files, "Packed even if git ignores them."),
    ...setting("cell", "exclude", recipe.exclude),
    ...setting(
      "cell",
      "writable",
      image ? [] : [...data, ...caches],
      "Kept on the node. No later deploy changes these paths.",
    ),
    ...setting(
      "cell",
      "disposable",
      disposable.map((path) => `/${path}*`),
      "Caches, which tie the service to no node.",
    ),
    ...setting(
      "cell",
      "secrets",
      [...new Set([...envFile ? secretNames(project, recipe, envFile) : [], ...secrets, ...ofFly?.secrets ?? []])],
      envFile && `The variables of ${envFile}.`,
    ),
    ...Object.entries(env).flatMap(([key, value]) => setting("cell.env", key, value)),
    ...when(http !== undefined, { table: "cell.http", comment: 'Not public until you add hosts = ["example.com"].' }),
    ...setting("cell.http", "port", http?.port),
    ...when(http?.isClosed === true, SITE_PASSWORD),
    ...setting("cell.http", "static", http?.static),
    ...setting("cell.http", "spa", http?.spa, "A path without a file gets index.html."),
  ];
  const choices = [
    `${name}: ${title}`,
    command === undefined
      ? `${name} serves ${http?.static}`
      : `${name} runs ${recipe.entry ?? (shown(command) || "the image's command")}`,
    ...when(http === undefined, `${name} has no [cell.http], so it gets no requests`),
    ...beforeRelease === undefined ? [] : [`${name} runs ${shown(beforeRelease)} before each release`],
    ...when(data.length > 0, `${name} keeps ${data.join(", ")} across deploys`),
  ];
  const isUnignored = build.join().includes(BUILD_FOLDER) && !project.text(".gitignore")?.includes(BUILD_FOLDER);
  const todos = [
    ...recipe.todos ?? [],
    ...commandSecretTodos(file, name, secrets),
    ...ofFly?.todos ?? [],
    ...when(envFile !== undefined, {
      text:
        `A deploy does not read ${envFile}. Check that its values suit the server, and set them with the deploy's --remote:`,
      lines: envFile === undefined ? [] : secretCommands(project, recipe, name, envFile, published),
      isEssential: true,
    }),
    ...when(published.length > 0, {
      text: "Git has this file, so its keys are no secret. Give each a new, random value:",
      lines: published.map((key) => `cell secret set ${name} ${key} --new`),
      at: envFile,
      isEssential: true,
    }),
    ...when(
      http !== undefined,
      optional(`To publish ${name}, add below [cell.http] in ${file}:`, 'hosts = ["example.com"]'),
    ),
    ...when(
      data.length > 0 || possibleData.length > 0,
      optional(`The data lies on one node. For copies on others, add to ${file}:`, "[cell.data]", STAY_UP_LINE),
    ),
    ...when(image === undefined && project.hasFile("Dockerfile"), {
      text: "These settings use no image. If this file installs system packages, each node needs them.",
      at: "Dockerfile",
      isEssential: false,
    }),
    ...when(isUnignored, optional("Add the build's folder to .gitignore:", `${BUILD_FOLDER}/`)),
  ];
  return { files: [{ folder, settings }], otherFiles: recipe.otherFiles ?? [], choices, todos };
}

/** Asks for the secrets that `withPasswordVariables` has put into the commands of a service. */
export function commandSecretTodos(file: string, service: string, secrets: readonly string[]): Todo[] {
  return when(secrets.length > 0, {
    text: `${file} has a variable in place of each password of a command. Set them:`,
    lines: secrets.map((secret) => `cell secret set ${service} ${secret} --new`),
    isEssential: true,
  });
}

function shown(command: Command): string {
  return command.map((word) => word.includes(" ") ? JSON.stringify(word) : word).join(" ");
}

function optional(text: string, ...lines: string[]): Todo {
  return { text, lines, isEssential: false };
}

/** The value for production of each variable with which an env file switches to development. */
function productionModes(project: ProjectFolder, recipe: Recipe): Variables {
  const file = recipe.command && ENV_FILES.find((name) => project.hasFile(name));
  const modes = Object.entries(file ? parseEnvironment([], project.text(file), file) : {})
    .map(([name, value]) => [name, productionValue(name, value)]).filter(([, value]) => value !== undefined);
  return Object.fromEntries(modes);
}

/**
 * The commands that make a file's variables secrets. They remove those that would override a variable of the recipe, and
 * the `published` keys, so that a deploy fails until these have new values.
 */
function secretCommands(
  project: ProjectFolder,
  recipe: Recipe,
  service: string,
  file: string,
  published: readonly string[],
): string[] {
  const variables = parseEnvironment([], project.text(file), file);
  const isTaken = (name: string): boolean => name in variables && !isPlaceholder(variables[name]!);
  const overriding = Object.entries(recipe.env ?? {}).filter(([name, value]) =>
    isTaken(name) && variables[name] !== value
  );
  const { taken = [], asked = [] } = Object.groupBy(
    secretNames(project, recipe, file),
    (name) => isTaken(name) ? "taken" : "asked",
  );
  return [
    ...when(
      taken.length > 0,
      `cell secret set ${service} --env-file ${file} --new`,
      ...[...overriding.map(([name]) => name), ...published].map((name) => `cell secret rm ${service} ${name}`),
    ),
    ...asked.map((name) => `cell secret set ${service} ${name} --new`),
  ];
}

/** The signing keys of an env file that git has. Whoever can read the repository could forge logins with them. */
function publishedKeys(project: ProjectFolder, recipe: Recipe, file: string): string[] {
  const variables = parseEnvironment([], project.text(file), file);
  const keys = secretNames(project, recipe, file)
    .filter((name) => (SIGNING_KEY.test(name) || name.endsWith("JWT_KEY")) && !isPlaceholder(variables[name]!));
  return keys.length > 0 && isCommitted(project, file) ? keys : [];
}

/** The variables of a file that have a value, and that neither Cell, the recipe nor the build provides. */
function secretNames(project: ProjectFolder, { command, env }: Recipe, file: string): string[] {
  if (command === undefined) return [];
  const variables = parseEnvironment([], project.text(file), file);
  const provided = ["HOST", "PORT", ...Object.keys({ ...env, ...buildVariables(variables) })];
  return Object.keys(variables).filter((name) => variables[name] !== "" && !provided.includes(name));
}
