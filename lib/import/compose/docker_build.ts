import { join } from "node:path";
import { SERVICES_FOLDER } from "../proposal/mod.ts";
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
  readonly options: string[];
  readonly dockerfile: Dockerfile;
}

/** Reads the `build` of a service, if it has one. */
export function readBuild({ project, notes, otherFiles }: Context, name: string, service: Entry): Build | undefined {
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
    return value === undefined ? `--build-arg=${key}` : `--build-arg=${key}=${value}`;
  });
  const options = [
    ...named || inline ? ["-f", file] : [],
    ...target ? [`--target=${target}`] : [],
    ...args,
    context.replace(/^-/, "./-"),
  ];
  return { context, options, dockerfile: readDockerfile(text ?? "", target) };
}

/** Removes the passwords from a build's options. Docker takes a build argument without a value from the shell. */
export function hideBuildArguments(
  { notes, passwords }: Context,
  name: string,
  service: Entry,
  build: Build | undefined,
  otherWords: string,
): void {
  const options = build?.options ?? [];
  for (const [key, { at }] of service.get("build").get("args").fields()) {
    const option = `--build-arg=${key}`;
    const index = options.findIndex((one) => one.startsWith(`${option}=`));
    const value = options[index]?.slice(option.length + 1) ?? "";
    const hidden = passwords.hideValue(key, passwords.hideKnown(value, otherWords), at);
    if (!hasMark(passwords.hideSuspectWord(key, hidden, at))) continue;
    options[index] = option;
    notes.demand(at, `${name}: the build argument ${key} is a secret. Export it in the shell that deploys`);
  }
  for (const [index, option] of options.entries()) {
    if (!hasMark(option)) continue;
    options[index] = passwords.replace(option, (password) => password.name);
    notes.demand(
      service.get("build").at,
      `${name}: its build has ${option}, whose variable is named like a password. Write the value into cell.toml`,
    );
  }
}
