/** Reads how a project's examples start its image, for a Dockerfile that declares no port or no volume. */
import { extname, join } from "node:path";
import { CellError, tolerating } from "../../base/mod.ts";
import type { ProjectFolder } from "../proposal/mod.ts";
import { isHttpPort } from "./servers.ts";
import { portNumber } from "./short_syntax.ts";

const README = "README.md";
const COMPOSE_NAME = /^(?:docker-)?compose\.ya?ml$/;
const PUBLISHED = /(?:\s-p|\s--publish|^ *-)[ =]["']?(?:[\d.]+:)?\d+:(\d+)(?![\d/])/gm;
const MOUNTED = /\s(?:-v|--volume|-)[ =]["']?[^\s:]+:(\/[\w./-]*\w)\/?["']?(?=\s)/g;
const CLOCK_FILE = /^\/etc\/(?:localtime|timezone)$/;
const PATH_VARIABLE = /\s(?:-e|--env|-)[ =]["']?([A-Z]\w*)=["']?(\/[\w./-]+)["']?(?=\s)/g;

/** The options with which an example runs the project's image. */
export interface ReadmeRun {
  /** The file with the example. */
  readonly file: string;
  /** Undefined unless the examples publish exactly one port for HTTP. */
  readonly port: number | undefined;
  /** The folders that the first example with a volume mounts for writing. */
  readonly volumes: readonly string[];
  /** The variables that lead into `volumes`. Any other may be an example's password. */
  readonly env: readonly (readonly [name: string, path: string])[];
}

/** Reads the README, or else a Compose file in the Dockerfile's `folder`. One at the top has its own import. */
export function readReadmeRun(project: ProjectFolder, folder: string): ReadmeRun {
  const beside = folder === "." ? [] : project.list(folder).filter((name) => COMPOSE_NAME.test(name));
  const runs = [README, ...beside.map((name) => join(folder, name))].map((file) => readRun(project, file));
  return runs.find(({ port, volumes }) => port !== undefined || volumes.length > 0) ?? runs[0]!;
}

/** Reads the `docker run` commands and Compose examples whose image is named like the project. */
function readRun(project: ProjectFolder, file: string): ReadmeRun {
  const text = (tolerating(CellError, () => project.text(file)) ?? "").replace(
    /^[ \t]*#(?! *(?:docker|podman) run ).*/gm,
    "",
  )
    .replace(/\\[ \t]*\n/g, " ");
  const ownImage = new RegExp(`(?<!--name)[\\s/"']${RegExp.escape(project.name)}(?::[\\w.-]+)?["']?(?:\\s|$)`, "i");
  const commands = (text.match(/\b(?:docker|podman) run .*/g) ?? []).filter((line) => ownImage.test(line));
  const composed = text.split("```").filter((block) => {
    const images = block.match(/^ *image:.*/gm) ?? [];
    return images.length === 1 && ownImage.test(images[0]);
  });
  const published = [...[...commands, ...composed].join("\n").matchAll(PUBLISHED)].map(([, port]) => portNumber(port!));
  const ports = [...new Set(published)].filter(isHttpPort);
  const foldersOf = (line: string): string[] =>
    [...line.matchAll(MOUNTED)].map(([, path]) => path!).filter((path) =>
      extname(path) === "" && !CLOCK_FILE.test(path)
    );
  // A volume would hide the code that an example for developers mounts.
  const example =
    [...commands, ...composed].find((line) =>
      foldersOf(line).length > 0 && !/(?:pwd[)}]?|\s\.)\/?["']?:/i.test(line)
    ) ??
      "";
  const volumes = foldersOf(example);
  const env = [...example.matchAll(PATH_VARIABLE)].map(([, name, path]) => [name!, path!] as const)
    .filter(([, path]) => volumes.some((folder) => `${path}/`.startsWith(`${folder}/`)));
  return { file, port: ports.length === 1 ? ports[0] : undefined, volumes, env };
}
