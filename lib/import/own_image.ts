/** Completes the services that run the image of a project's Dockerfile, with what the project's other files tell. */
import { ownDockerfile, withPasswordVariables } from "./compose/mod.ts";
import { commandOf, commandSecretTodos } from "./languages/mod.ts";
import { migrationInImage } from "./migrations/mod.ts";
import { flyVariables, readFlyConfig } from "./platforms/mod.ts";
import { type ProjectFolder, type Proposal, type Setting, setting, type SettingsFile } from "./proposal/mod.ts";

/** Returns the proposal of the file `from` with the project's migration, and a lone image also with Fly's variables. */
export function withOwnImage(project: ProjectFolder, proposal: Proposal, from: string): Proposal {
  const { files } = proposal;
  const valueOf = ({ settings }: SettingsFile, key: string): Setting["value"] =>
    settings.find((one) => one.key === key)?.value;
  const images = files.filter((one) => valueOf(one, "image") !== undefined);
  const host = images.find(({ settings }) => settings.some(({ table }) => table === "cell.http")) ?? images[0];
  if (host === undefined) return proposal;
  const name = String(valueOf(host, "name"));
  const file = /(?:docker|container)file/i.test(from) ? from : ownDockerfile(project)!;
  const line = readFlyConfig(project)?.releaseCommand;
  const isSet = valueOf(host, "before_release") !== undefined;
  const { commands: [release], secrets } = withPasswordVariables([line && !isSet ? commandOf(line) : undefined]);
  const command = isSet ? undefined : release ? ["{entrypoint}", ...release] : migrationInImage(project, ".", file);
  // The processes of an application have these from their recipes.
  const ofFly = files.length === 1 ? flyVariables(project, name, true) : undefined;
  const listed = valueOf(host, "secrets") as readonly string[] | undefined ?? [];
  const added = [
    ...setting("cell", "before_release", command, "Runs on a node before each release starts."),
    ...setting("cell", "secrets", [...listed, ...secrets, ...ofFly?.secrets ?? []]),
    // An image without a port of its own gets Cell's.
    ...Object.entries(ofFly?.env ?? {}).filter(([key]) => key !== "PORT" || valueOf(host, "port") !== undefined)
      .flatMap(([key, value]) => setting("cell.env", key, key === "PORT" ? String(valueOf(host, "port")) : value)),
  ];
  const settings = [...host.settings.filter(({ key }) => key !== "secrets"), ...added];
  if (command === undefined && ofFly === undefined) return proposal;
  return {
    ...proposal,
    files: files.map((one) => {
      if (one === host) return { ...one, settings };
      const waits = command !== undefined && images.includes(one) && valueOf(one, "uses") === undefined;
      return waits
        ? { ...one, settings: [...one.settings, ...setting("cell", "uses", [name], "Starts after the migration.")] }
        : one;
    }),
    choices: [...proposal.choices, ...command ? [`${name} runs ${command.join(" ")} before each release`] : []],
    todos: [...proposal.todos, ...commandSecretTodos("cell.toml", name, secrets), ...ofFly?.todos ?? []],
  };
}
