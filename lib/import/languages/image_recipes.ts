import {
  buildSettings,
  DOCKERFILE,
  isHttpPort,
  ownDockerfile,
  readDockerfile,
  withPasswordVariables,
} from "../compose/mod.ts";
import { type ProjectFolder, type Proposal, setting } from "../proposal/mod.ts";
import { commandOf } from "./command_line.ts";
import { type Recipe, when } from "./recipe.ts";
import { commandSecretTodos } from "./service_proposal.ts";

/**
 * Runs the lines of a Procfile in the image of the project's Dockerfile, as Dokku does: each line replaces the image's
 * Cmd. Returns undefined without a Dockerfile.
 */
export function imageRecipes(
  project: ProjectFolder,
  lines: ReadonlyMap<string, string>,
): Map<string, Recipe> | undefined {
  const file = ownDockerfile(project);
  if (file === undefined) return undefined;
  const { ports, volumes } = readDockerfile(project.text(file)!);
  const recipe: Recipe = {
    title: `The image of ${file}`,
    image: buildSettings({ file, context: "." }),
    http: { port: ports.find(isHttpPort) },
    data: volumes,
    todos: when(volumes.length === 0, {
      text: "it has no VOLUME. Files that a process writes are lost at each release, unless you add below its [cell]",
      lines: ['volumes = ["/data"]'],
      at: file,
      isEssential: false,
    }),
  };
  return new Map([...lines].map(([name, line]) => [name, { ...recipe, command: commandOf(line) }]));
}

/** Imports the Dockerfile as if it stood alone, and adds a release command. Returns undefined without a Dockerfile. */
export function imageWithRelease(project: ProjectFolder, line: string): Proposal | undefined {
  const file = ownDockerfile(project);
  if (file === undefined) return undefined;
  const proposal = DOCKERFILE.propose(project, file)!;
  const { commands: [command], secrets } = withPasswordVariables([commandOf(line)]);
  const added = [
    ...setting("cell", "before_release", ["{entrypoint}", ...command!]),
    ...setting("cell", "secrets", secrets),
  ];
  return {
    ...proposal,
    files: proposal.files.map((one) => ({ ...one, settings: [...one.settings, ...added] })),
    choices: [...proposal.choices, "the Procfile's release command runs before each release"],
    todos: [...proposal.todos, ...commandSecretTodos("cell.toml", project.name, secrets)],
  };
}
