import { join } from "node:path";
import { SERVICES_FOLDER } from "../proposal.ts";
import { pathIn } from "./compose_files.ts";
import { type Dockerfile, readDockerfile } from "./dockerfile.ts";
import type { Entry } from "./entry.ts";
import { hasMark } from "./passwords.ts";
import type { Context } from "./context.ts";

/** The `build` of a service. */
export interface Build {
  /** A URL, or a folder relative to the project. */
  readonly context: string;
  /** The arguments of `docker build`. */
  readonly options: readonly string[];
  readonly dockerfile: Dockerfile;
}

/** Reads the `build` of a service, if it has one. */
export function readBuild(
  { project, notes, passwords, otherFiles }: Context,
  name: string,
  service: Entry,
): Build | undefined {
  const build = service.get("build");
  if (build.value === undefined) return undefined;
  notes.otherKeys(`${name}'s build`, build, ["context", "dockerfile", "dockerfile_inline", "args", "target"]);
  const written = build.shortOr("context").text() || ".";
  const isRemote = /:\/\/|^git@/.test(written);
  const context = isRemote ? written.replace(/\/\/[^/]*@/, "//") : pathIn(project, build.shortOr("context"), written);
  if (isRemote && context !== written) {
    notes.demand(build.at, `${name}: the login in the URL of its build is left out. Give it to git`);
  }

  const [named, inline, target] = ["dockerfile", "dockerfile_inline", "target"].map((key) => build.get(key).text());
  const file = inline
    ? `${SERVICES_FOLDER}/${name}/Dockerfile`
    : join(isRemote || named?.startsWith("/") ? "" : context, named || "Dockerfile");
  if (inline) otherFiles.push({ path: file, text: inline });
  const text = inline ?? (isRemote ? "" : project.text(file));
  if (text === undefined) notes.demand(build.at, `${name}: its build needs ${file}, which does not exist`);

  const args = [...build.get("args").fields()].map(([key, entry]) => {
    const value = entry.text() ?? entry.origin.variables.find(key);
    const isSecret = value !== undefined && hasMark(passwords.hideValue(key, passwords.hideKnown(value), entry.at));
    if (isSecret) {
      notes.demand(entry.at, `${name}: the build argument ${key} is a secret. Export it in the shell that deploys`);
    }
    return value === undefined || isSecret ? `--build-arg=${key}` : `--build-arg=${key}=${value}`;
  });
  const options = [
    ...named || inline ? ["-f", file] : [],
    ...target ? [`--target=${target}`] : [],
    ...args,
    context.replace(/^-/, "./-"),
  ];
  return { context, options, dockerfile: readDockerfile(text ?? "", target) };
}
