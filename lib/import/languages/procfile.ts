import { CellError } from "../../base/mod.ts";
import { railsMigration } from "../migrations/mod.ts";
import { type CronJob, readCronJobs, readFlyConfig } from "../platforms/mod.ts";
import {
  type ProjectFolder,
  type ProjectKind,
  type Proposal,
  SERVICES_FOLDER,
  type Setting,
  setting,
  type Todo,
  validName,
} from "../proposal/mod.ts";
import { withCommandData } from "./command_data.ts";
import { commandOf, withoutComment } from "./command_line.ts";
import { imageRecipes, imageWithRelease } from "./image_recipes.ts";
import { withAssignedAddress } from "./listen_address.ts";
import { recipeForLine } from "./languages.ts";
import { type Recipe, when } from "./recipe.ts";
import { serviceProposal } from "./service_proposal.ts";
import { WORKSPACE } from "./workspace_kind.ts";

/** An application with a service for each process. Only `web` gets requests, as on Heroku. */
export const PROCFILE: ProjectKind = {
  name: "procfile",
  markers: ["Procfile", "procfile", "Procfile.txt"],
  otherNames: /^Procfile\b/i,
  propose: proposeForProcfile,
};

/** The same for a project without a Procfile, whose `fly.toml` lists processes, or whose `app.json` has jobs. */
export const PLATFORM_KINDS: readonly ProjectKind[] = [
  { name: PROCFILE.name, markers: ["fly.toml"], propose: proposeForFly },
  { name: PROCFILE.name, markers: ["app.json"], propose: proposeForJobs },
];

/** The time between SIGTERM and SIGKILL at Heroku and Dokku, on which workers such as Sidekiq count. */
const DRAIN_TIMEOUT = "30s";

/** The processes of a project. */
interface Processes {
  /** The command line of each, by its name. An empty one stands for the server that the project has anyway. */
  readonly lines: Map<string, string>;
  /** The name of the one that gets requests. */
  readonly web: string;
  readonly drainTimeout?: string | undefined;
  /** Whether the lines are written for the image of the Dockerfile. */
  readonly isForImage?: boolean;
}

function proposeForProcfile(project: ProjectFolder, marker: string): Proposal | undefined {
  const lines = parseProcfile(project.text(marker)!);
  if (lines.size === 1 && lines.has("release")) {
    const line = lines.get("release")!;
    const image = recipeForLine(project, line) === undefined ? imageWithRelease(project, line) : undefined;
    if (image !== undefined && runnableJobs(project).length === 0) return image;
    // Heroku runs the start script as `web` unless the Procfile has another.
    if (image !== undefined || project.hasFile("package.json")) lines.set("web", image ? "" : "npm start");
  }
  return propose(project, marker, { lines, web: "web", drainTimeout: DRAIN_TIMEOUT });
}

function proposeForFly(project: ProjectFolder, marker: string): Proposal | undefined {
  const { processes = [], releaseCommand, drainTimeout } = readFlyConfig(project) ?? {};
  const lines = new Map([...processes].map(([name, line]) => [validName(name), line]));
  if (lines.size === 0) return undefined;
  if (releaseCommand !== undefined) lines.set("release", releaseCommand);
  return propose(project, marker, { lines, web: "web", drainTimeout, isForImage: true });
}

function proposeForJobs(project: ProjectFolder, marker: string): Proposal | undefined {
  // In a workspace, nothing says which package a job belongs to.
  if (runnableJobs(project).length === 0 || WORKSPACE.propose(project, marker) !== undefined) return undefined;
  if ((recipeForLine(project, "") ?? imageRecipes(project, new Map())) === undefined) return undefined;
  return propose(project, marker, { lines: new Map([[project.name, ""]]), web: project.name });
}

function runnableJobs(project: ProjectFolder): CronJob[] {
  return readCronJobs(project)?.filter(({ problem }) => problem === undefined) ?? [];
}

/** Adds a line for each scheduled job, in place of the process that it names. Returns their schedules by their names. */
function addJobs(project: ProjectFolder, { lines, web }: Processes): Map<string, string> {
  const written = new Map(lines);
  return new Map(
    runnableJobs(project).map(({ command, schedule }) => {
      const base = validName(`cron-${command.match(/(?<![\w.-])[a-z][\w:-]*/gi)?.at(-1) ?? ""}`);
      let name = base;
      for (let count = 2; lines.has(name); count++) name = `${base}-${count}`;
      if (command !== web && command !== "release") lines.delete(command);
      lines.set(name, written.get(command) || command);
      return [name, schedule];
    }),
  );
}

function scheduleSettings(cron: string): Setting[] {
  return [
    ...setting("cell", "cron", cron, "In UTC, unless you add time_zone."),
    ...setting("cell", "retries", 0, "As at Dokku, a failed run is not repeated, and a run may take a day."),
    ...setting("cell", "run_timeout", "1d"),
  ];
}

function propose(project: ProjectFolder, marker: string, processes: Processes): Proposal | undefined {
  const { lines, web, drainTimeout } = processes;
  const schedules = addJobs(project, processes);
  if (lines.has(web)) lines.set(web, withAssignedAddress(lines.get(web)!));
  const recipes = recipesOf(project, processes);
  const release = recipes.get("release");
  // These two are commands for a terminal, and Heroku starts neither.
  const manual = ["console", "rake"].filter((name) => recipes.has(name));
  for (const name of ["release", ...manual]) recipes.delete(name);
  const first = recipes.has(web) ? web : [...recipes.keys()][0];
  if (first === undefined) return undefined;
  const migrates = release !== undefined || recipes.get(first)!.beforeRelease !== undefined;
  const services = [...recipes].map(([name, recipe]) =>
    serviceProposal(project, {
      ...name === first ? withRelease(recipe, release) : { ...recipe, beforeRelease: undefined },
      http: name === web ? recipe.http ?? (lines.get(web) === "" ? undefined : {}) : undefined,
    }, {
      name,
      folder: `${SERVICES_FOLDER}/${name}`,
      settings: [
        ...setting("cell", "source", "../..", "All paths below are relative to this folder."),
        ...setting(
          "cell",
          "uses",
          when(migrates && first === web && name !== first, first),
          "Starts after the migration.",
        ),
        ...schedules.has(name)
          ? scheduleSettings(schedules.get(name)!)
          : setting("cell", "drain_timeout", drainTimeout, "The time to finish after SIGTERM."),
      ],
    })
  );
  const { data = [] } = recipes.get(first)!;
  const todos: Todo[] = [
    ...when(recipes.size > 1 && data.length > 0, {
      text: `Each service has its own ${data.join(", ")}. Processes that share data need a database server.`,
      isEssential: true,
    }),
    ...when(first !== web && project.text("package.json")?.includes('"start"'), {
      text: "No process is named web, so none gets requests. If the start script serves a site, import again with:",
      lines: ["web: npm start"],
      at: marker,
      isEssential: false,
    }),
    ...release?.todos ?? [],
    ...services.flatMap(({ todos }) => todos),
    ...manual.map((name) => ({
      text: `${name} is no service. Run its command with cell exec ${first}.`,
      isEssential: false,
    })),
  ];
  return {
    files: [
      { folder: ".", settings: setting("app", "name", project.name, `The services are in ${SERVICES_FOLDER}/.`) },
      ...services.flatMap(({ files }) => files),
    ],
    otherFiles: [...new Set(services.flatMap(({ otherFiles = [] }) => otherFiles))],
    choices: [
      ...services.flatMap(({ choices }) => choices),
      ...[...schedules].map(([name, cron]) => `${name} starts at ${cron}`),
    ],
    todos: [...new Map(todos.map((todo) => [JSON.stringify(todo), todo])).values()],
  };
}

/** Returns the recipe of each process. If Cell knows no build for one of them, a Dockerfile builds all. */
function recipesOf(project: ProjectFolder, { lines, isForImage }: Processes): Map<string, Recipe> {
  const processes = [...lines].map(([name, line]) => ({ name, line, recipe: recipeForLine(project, line) }));
  const inImage = isForImage || processes.some(({ recipe }) => recipe === undefined)
    ? imageRecipes(project, lines)
    : undefined;
  return inImage ??
    new Map(
      processes.map((
        { name, line, recipe },
      ) => [name, recipe ?? withCommandData(project, withoutBuild(project, line))]),
    );
}

/** Returns the command line of each process, by the name of its service. */
function parseProcfile(text: string): Map<string, string> {
  const lines = new Map<string, string>();
  for (const [index, line] of text.split("\n").entries()) {
    if (/^\s*(?:#|\/\/|$)/.test(line)) continue;
    const refused = (why: string): CellError => new CellError("INVALID_ARGUMENT", `Procfile:${index + 1}: ${why}`);
    const [, name, rest = ""] = /^([\w-]+)\s*:([^\0]+)$/.exec(line.trim()) ?? [];
    const command = withoutComment(rest);
    if (name === undefined || !commandOf(command)[0]) {
      throw refused("expected NAME: COMMAND, such as web: node index.js");
    }
    if (lines.has(validName(name))) throw refused(`a second process is named ${validName(name)}`);
    lines.set(validName(name), command);
  }
  return lines;
}

/** Adds the release command to a service, which then has to pack the command's files too. */
function withRelease(recipe: Recipe, release: Recipe | undefined): Recipe {
  if (release === undefined) return recipe;
  const exclude = [...recipe.exclude?.filter((path) => path !== "node_modules") ?? [], ...release.exclude ?? []];
  return { ...recipe, beforeRelease: release.command, exclude: [...new Set(exclude)] };
}

function withoutBuild(project: ProjectFolder, line: string): Recipe {
  const text = "Cell knows no build for this project. If it has dependencies, install them with [cell] build.";
  return {
    title: "A process of the Procfile",
    command: commandOf(line),
    beforeRelease: railsMigration(project),
    todos: [{ text, isEssential: false }],
  };
}
