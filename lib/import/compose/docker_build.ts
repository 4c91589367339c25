import { join } from "node:path";
import { SERVICES_FOLDER, type Setting, setting } from "../proposal/mod.ts";
import { pathIn } from "./compose_files.ts";
import { buildSettings, type Dockerfile, type DockerfileOptions, readDockerfile } from "./dockerfile.ts";
import type { Entry } from "./entry.ts";
import { hasMark } from "./passwords.ts";
import type { Context } from "./context.ts";

/** The `build` of a service. */
export interface Build extends DockerfileOptions {
  /** A URL, or a folder relative to the project. */
  context: string;
  file: string;
  target: string;
  readonly args: string[];
  readonly dockerfile: Dockerfile;
}

const URL_OF_GIT = /:\/\/|^git@/;

/** Reads the `build` of a service, if it has one. */
export function readBuild({ project, notes, otherFiles }: Context, name: string, service: Entry): Build | undefined {
  const build = service.get("build");
  if (build.value === undefined) return undefined;
  notes.otherKeys(`${name}'s build`, build, ["context", "dockerfile", "dockerfile_inline", "args", "target"]);
  const written = build.shortOr("context").text() || ".";
  const isRemote = URL_OF_GIT.test(written);
  const context = isRemote ? written.replace(/\/\/[^/]*@/, "//") : pathIn(project, build.shortOr("context"), written);
  if (isRemote && context !== written) {
    notes.demand(build.at, `${name}: the login in the URL of its build is left out. Give it to git`);
  }

  const [named, inline, target = ""] = ["dockerfile", "dockerfile_inline", "target"].map((key) =>
    build.get(key).text()
  );
  const file = inline
    ? `${SERVICES_FOLDER}/${name}/Dockerfile`
    : join(isRemote || named?.startsWith("/") ? "" : context, named || "Dockerfile");
  if (inline) otherFiles.push({ path: file, text: inline });
  const text = inline ?? (isRemote ? "" : project.text(file));
  if (text === undefined) notes.demand(build.at, `${name}: its build needs ${file}, which does not exist`);

  const args = [...build.get("args").fields()].map(([key, entry]) => {
    const value = entry.text() ?? entry.origin.variables.find(key);
    return value === undefined ? key : `${key}=${value}`;
  });
  return { context, file, target, args, dockerfile: readDockerfile(text ?? "", target || undefined) };
}

/** The words that tell one build from another. */
export function wordsOfBuild({ context, file, target, args }: Build): string[] {
  return [context, file, target, ...args];
}

/** The settings for a build of the service `name`. Only docker and podman fetch a context from a URL. */
export function settingsOfBuild(name: string, build: Build): Setting[] {
  const { context, file, target, args } = build;
  if (!URL_OF_GIT.test(context)) return buildSettings(build);
  const [tag, archive] = [`localhost/cell/${name}`, `${SERVICES_FOLDER}/${name}/image.tar`];
  const options = [...target ? [`--target=${target}`] : [], ...args.map((one) => `--build-arg=${one}`)];
  const commands = [
    ["docker", "build", "--platform={platform}", "-t", tag, "-f", file, ...options, "--", context],
    ["docker", "save", "-o", archive, tag],
  ];
  return [
    ...setting("cell", "build", commands, "Needs docker on the machine that deploys."),
    ...setting("cell", "image", `docker-archive:${archive}`),
  ];
}

/** Removes the passwords from a build's arguments. One without a value comes from the shell. */
export function hideBuildArguments(
  { notes, passwords }: Context,
  name: string,
  service: Entry,
  build: Build | undefined,
  otherWords: string,
): void {
  if (build === undefined) return;
  const { args } = build;
  for (const [key, { at }] of service.get("build").get("args").fields()) {
    const index = args.findIndex((one) => one.startsWith(`${key}=`));
    const value = args[index]?.slice(key.length + 1) ?? "";
    const hidden = passwords.hideValue(key, passwords.hideKnown(value, otherWords), at);
    if (!hasMark(passwords.hideSuspectWord(key, hidden, at))) continue;
    args[index] = key;
    notes.demand(at, `${name}: the build argument ${key} is a secret. Export it in the shell that deploys`);
  }
  const withoutMarks = (word: string): string => {
    if (!hasMark(word)) return word;
    const advice = "whose variable is named like a password. Write the value into cell.toml";
    notes.demand(service.get("build").at, `${name}: its build has ${word}, ${advice}`);
    return passwords.replace(word, (password) => password.name);
  };
  args.splice(0, Infinity, ...args.map(withoutMarks));
  for (const key of ["context", "file", "target"] as const) build[key] = withoutMarks(build[key]);
}
