/** Names what the files of other platforms ask for, and the import has not carried over. */
import { CellError, nameList, tolerating } from "../base/mod.ts";
import { DOCKERFILE } from "./compose/mod.ts";
import { PROCFILE } from "./languages/mod.ts";
import { readCronJobs, readFlyConfig } from "./platforms/mod.ts";
import type { Import, ProjectFolder, Todo } from "./proposal/mod.ts";

const COMMAND = "Cell does not run this command. If it is a migration, check that [cell] before_release has it.";
const VOLUME = "Cell does not mount this volume. List its path in [cell] volumes, or without an image in writable.";
const VARIABLES = "Cell does not set these variables. Write those that the program needs below [cell.env].";
const JOB_ADVICE = "A job needs a service of its own: cell help guide schedules";
const JOB = `Cell does not run this job. ${JOB_ADVICE}`;
const RELEASE_COMMAND = /^\s*release_command\s*=/;
const APT_PACKAGE = /^[a-z\d][a-z\d+.-]+$/;

/** The settings without which a deploy succeeds, but skips a migration or a job, or loses files. */
const SETTINGS: readonly [file: string, line: RegExp, text: string][] = [
  ["fly.toml", RELEASE_COMMAND, COMMAND],
  ["fly.toml", /^\s*\[\[?mounts\]/, VOLUME],
  ["app.json", /"(?:pre|post)deploy"\s*:/, COMMAND],
  ["app.json", /"env"\s*:/, VARIABLES],
  ["app.json", /"scheduler(?::\w+)?"/, JOB],
  ["heroku.yml", /^release:/, COMMAND],
  ["heroku.yml", /^\s+(?:worker|clock):\s*(?!.*Dockerfile)/, JOB],
  ["render.yaml", /^\s*preDeployCommand:/, COMMAND],
  ["render.yaml", /^[\s-]*type:\s*(?:cron|worker)\b/, JOB],
  ["railway.json", /"preDeployCommand"\s*:/, COMMAND],
  ["railway.json", /"cronSchedule"\s*:/, JOB],
  ["vercel.json", /"crons"\s*:/, JOB],
  ["config/schedule.rb", /^every\b/, JOB],
  ["routes/console.php", /^Schedule::/, JOB],
];

/** Returns a todo for each such setting. */
export function otherPlatformTodos(project: ProjectFolder, found: Import): Todo[] {
  const textOf = (file: string): string => tolerating(CellError, () => project.text(file)) ?? "";
  const hasOwnImage = found.kind !== "compose" &&
    found.files.some(({ settings }) => settings.some(({ key }) => key === "image"));
  const hasRelease = found.from === "fly.toml" || (hasOwnImage && !PROCFILE.markers.includes(found.from));
  const settings = SETTINGS.filter(([, pattern]) => pattern !== RELEASE_COMMAND || !hasRelease);
  const isInstalled = hasOwnImage && DOCKERFILE.markers.some((name) => textOf(name).includes("Aptfile"));
  return [
    ...settings.flatMap(([file, pattern, text]) =>
      textOf(file).split("\n").flatMap((line, index) =>
        pattern.test(line) ? [{ text, at: `${file}:${index + 1}`, isEssential: text === JOB }] : []
      )
    ),
    ...flyTodos(project, found),
    ...cronTodos(project, found),
    ...isInstalled
      ? []
      : ["Aptfile", "apt-packages"].flatMap((at) => aptTodos(at, textOf(at), hasOwnImage || found.kind === "compose")),
  ];
}

function flyTodos(project: ProjectFolder, { kind, from }: Import): Todo[] {
  const config = readFlyConfig(project);
  if (config === undefined) return [unreadable("fly.toml")];
  const names = from === "fly.toml" ? [] : [...config.processes.keys()].filter((name) => name !== "web");
  // In these, no service is known to be the one that ran at Fly.
  const variables = ["compose", "workspace"].includes(kind) ? [...config.env.keys()] : [];
  return [
    ...names.length === 0 ? [] : [{
      text: `Cell does not run ${
        nameList(names)
      } of [processes], unless ${from} has them too. To import this file instead:`,
      lines: ["cell import --from fly.toml"],
      at: "fly.toml",
      isEssential: true,
    }],
    ...variables.length === 0
      ? []
      : [{ text: VARIABLES, lines: [variables.join(", ")], at: "fly.toml", isEssential: false }],
  ];
}

function cronTodos(project: ProjectFolder, { kind, from }: Import): Todo[] {
  return readCronJobs(project)?.flatMap(({ problem }, index) => {
    const why = problem ?? (kind === PROCFILE.name ? undefined : `it has imported ${from}`);
    return why === undefined ? [] : {
      text: `Cell does not run job ${index + 1} of cron: ${why}. ${JOB_ADVICE}`,
      at: "app.json",
      isEssential: true,
    };
  }) ?? [unreadable("app.json")];
}

function aptTodos(at: string, text: string, isImage: boolean): Todo[] {
  const lines = text.replace(/#.*/g, "").split("\n").map((line) => line.trim()).filter((line) => line !== "");
  if (lines.length === 0) return [];
  // The other lines name repositories and downloads, whose URLs may have a login.
  const { named = [], others } = Object.groupBy(
    lines.map((line) => line.split(/\s+/)),
    (words) => words.every((word) => APT_PACKAGE.test(word)) ? "named" : "others",
  );
  return [{
    text: `Nothing installs these packages${others ? ", or the file's repositories and downloads" : ""}. ` +
      `Install them ${isImage ? "in the Dockerfile" : "on each node"}.`,
    ...named.length > 0 &&
      {
        lines: [
          `${isImage ? "RUN apt-get update && apt-get install -y" : "sudo apt install"} ${named.flat().join(" ")}`,
        ],
      },
    at,
    isEssential: true,
  }];
}

function unreadable(at: string): Todo {
  return {
    text: "Cell cannot read this file, so it runs none of its jobs. Correct it, and import again.",
    at,
    isEssential: true,
  };
}
