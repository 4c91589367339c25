/**
 * Finds what a sandbox needs of the programs that are installed outside the system's folders, as by nvm, pyenv, uv or
 * conda. It names only the folders with their code, because credentials lie right beside those: `etc/npmrc` in a
 * version of nvm, `pip.conf` in a venv, `.condarc`, `credentials.toml` beside `.cargo/bin`.
 */
import { existsSync, lstatSync, openSync, readlinkSync, readSync, realpathSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, isAbsolute, join, resolve } from "node:path";
import { orElse, SECOND } from "../../base/mod.ts";
import { namesIfReadable, ownedFile, textIfReadable } from "../sys/mod.ts";
import { homePlaces, isWithin, resolvedPath } from "./allowed_path_checks.ts";
import { SYSTEM_PROGRAMS } from "./system_files.ts";

/** The programs that every service may start from a script or from its code, although no command names them. */
const INTERPRETERS = ["node", "bun", "deno", "python3", "python", "uv", "ruby", "perl", "php", "java", "go", "erl"];
/** The parts of an installation, which is a folder with `bin` and a folder of libraries. */
const PARTS = ["bin", "lib", "lib64", "libexec", "include", "share", "pyvenv.cfg"];
/** Further parts, by the file that marks an installation of conda, a JDK and Go. */
const MARKED_PARTS = {
  "conda-meta": ["ssl", "etc/fonts"],
  release: ["release", "conf"],
  "go.env": ["go.env", "VERSION", "src", "pkg"],
};
/** The parts of the root of a version manager such as pyenv or rbenv, which its shims need to choose a version. */
const MANAGER_PARTS = /^(?:shims|bin|libexec|plugins|versions?|installs|\w+env\.d)$/;
/** Linux reads 256 bytes of a script's first line. A shim names its manager within the first lines. */
const HEAD_BYTES = 512;
const ASKING_MS_MAX = 5 * SECOND;

/** The parts of the installed programs that a sandbox shows. */
export interface InstalledPrograms {
  /** The files and folders to read and execute. */
  readonly read: readonly string[];
  /** The symlinks to recreate, with their targets. An interpreter finds its libraries by following its link. */
  readonly links: { readonly [path: string]: string };
  /** The variables with which the programs are found although `HOME` is another folder. */
  readonly env: { readonly [name: string]: string };
}

/** The commands that a service starts, and the places to search for them. */
export interface ProgramSearch {
  readonly commands: readonly (readonly string[])[];
  /** Its own variables, which may have a `PATH`. */
  readonly variables: { readonly [name: string]: string };
  /** The read-only folder with its files, in which a file such as `.tool-versions` may choose a version. */
  readonly folder: string;
  /** The paths of the machine that it can change. */
  readonly writable: readonly string[];
}

/** The answers of version managers, by the service's folder and the shim. Asking blocks the agent for a moment. */
const answers = new Map<string, string | undefined>();

/** Returns the installations of the usual interpreters, and of the programs that the commands name. */
export function installedPrograms({ commands, variables, folder, writable }: ProgramSearch): InstalledPrograms {
  const searchPath = variables["PATH"] ?? process.env["PATH"] ?? "";
  const closed = homePlaces();
  const isClosed = (path: string): boolean => closed.some((place) => isWithin(resolvedPath(path), place));
  // A manager runs outside the sandbox and its links widen it, so neither may be a file that the service could have written.
  const isFixed = (path: string): boolean =>
    !isClosed(path) &&
    !writable.some((own) => [path, resolvedPath(path)].some((one) => isWithin(one, resolvedPath(own))));
  const PATH = searchPath.split(":").filter((entry) => isAbsolute(entry)).join(":");
  const read = new Set("PYTHONUSERBASE" in variables ? [] : userSitePackages());
  const env: Record<string, string> = read.size > 0 ? { PYTHONUSERBASE: join(homedir(), ".local") } : {};
  const links: Record<string, string> = {};
  const chosenFolders = new Set<string>();
  const seen = new Set<string>();

  const addWord = (word: string): void => {
    const path = word.includes("/") ? Bun.which(resolve(folder, word)) : Bun.which(word, { PATH });
    if (path !== null) addProgram(path);
  };
  const addProgram = (path: string): void => {
    if (seen.has(path)) return;
    seen.add(path);
    const manager = managerOf(path, PATH);
    const chosen = manager !== undefined && isFixed(manager) ? askManager(manager, path, folder) : undefined;
    if (chosen !== undefined) {
      chosenFolders.add(dirname(chosen));
      return addProgram(chosen);
    }
    const isLink = lstatSync(path).isSymbolicLink();
    if (!isSystem(path) && !isClosed(dirname(path))) {
      const parts = partsAround(path);
      for (const part of parts) read.add(part);
      if (parts.length === 0 && isLink) links[path] = realpathSync(path);
      else if (parts.length === 0) read.add(path);
      linkedVersionsOf(path, isFixed).forEach(addWord);
      // A venv with copies of its interpreter has no link to the installation with the standard library.
      const base = /^home\s*=\s*(\/.*\S)/m.exec(textIfReadable(join(dirname(path), "../pyvenv.cfg")) ?? "")?.[1];
      if (base !== undefined) addWord(join(base, "python3"));
    }
    if (!isLink) return interpretersOf(path).forEach(addWord);
    addWord(resolve(realpathSync(dirname(path)), readlinkSync(path)));
  };

  for (const word of new Set([...INTERPRETERS, ...commands.flatMap(programsOf)])) addWord(word);
  // `uv run` looks for its Pythons in `HOME`, and then on the PATH.
  const ofUv = Bun.which("uv", { PATH }) === null ? [] : uvPythonFolders();
  for (const bin of ofUv) addWord(join(bin, "python3"));
  if (chosenFolders.size + ofUv.length > 0) env["PATH"] = [...chosenFolders, searchPath, ...ofUv].join(":");
  return { read: [...read].filter((path) => !isClosed(path)), links, env };
}

/** The words of a command that may name a program: the first one, and every word after a shell or `env`. */
function programsOf([first = "", ...others]: readonly string[]): string[] {
  const isWrapper = /^(?:(?:ba|da|z)?sh|env)$/.test(basename(first));
  return [first, ...isWrapper ? others.join(" ").split(/[\s;&|()"']/) : []].filter((word) => /^[^\0]+$/.test(word));
}

function isSystem(path: string): boolean {
  return [...SYSTEM_PROGRAMS, "/etc/alternatives"].some((folder) => isWithin(path, folder));
}

/** The packages of `pip install --user`. */
function userSitePackages(): string[] {
  const lib = join(homedir(), ".local/lib");
  return namesIfReadable(lib).filter((name) => name.startsWith("python3")).map((name) => join(lib, name));
}

function uvPythonFolders(): string[] {
  const root = join(homedir(), ".local/share/uv/python");
  return namesIfReadable(root).map((name) => join(root, name, "bin")).filter(existsSync);
}

/** The folders with the code of the installation that has `program`. Empty for a program that stands alone. */
function partsAround(program: string): string[] {
  const root = dirname(dirname(program));
  const realRoot = realpathSync(root);
  if (isPersonal(root) || isPersonal(realRoot)) return [];
  // A service that can write the folder could otherwise replace a part with a link to any other file.
  const isInside = (path: string): boolean => existsSync(path) && isWithin(realpathSync(path), realRoot);
  const parts = partNames(root, basename(dirname(program))).map((name) => join(root, name)).filter(isInside);
  // Homebrew gives each library a folder of its own.
  const [prefix, inCellar] = program.split("/Cellar/");
  return inCellar === undefined
    ? parts
    : ["Cellar", "opt", "lib"].map((name) => join(prefix!, name)).filter(existsSync);
}

/**
 * Whether a folder is a user's home or its `.local`. These have `bin` and `lib` too, beside the user's scripts and the
 * data of all other programs. An agent that was started with sudo may have another user's folders on its PATH.
 */
function isPersonal(folder: string): boolean {
  const ofOwnUser = [homedir(), join(homedir(), ".local")].some((own) => isWithin(resolvedPath(own), folder));
  return ofOwnUser || basename(folder) === ".local" || dirname(folder) === "/home";
}

function partNames(root: string, programFolder: string): string[] {
  const names = namesIfReadable(root);
  if (programFolder === "shims") return names.filter((name) => MANAGER_PARTS.test(name));
  if (programFolder !== "bin" || !names.some((name) => /^lib(?:64|exec)?$/.test(name))) return [];
  return [...PARTS, ...Object.entries(MARKED_PARTS).flatMap(([mark, parts]) => names.includes(mark) ? parts : [])];
}

/**
 * The programs behind a shim of pyenv or rbenv whose version is a link to an installation elsewhere, such as Homebrew's.
 * If the sandbox hides one, the shim silently starts another version.
 */
function linkedVersionsOf(shim: string, isFixed: (path: string) => boolean): string[] {
  const folder = join(dirname(shim), "../versions");
  if (basename(dirname(shim)) !== "shims" || !isFixed(folder)) return [];
  return namesIfReadable(folder).flatMap((name) => {
    const target = orElse(() => resolve(folder, readlinkSync(join(folder, name))), undefined);
    return target === undefined || isWithin(target, folder) ? [] : join(target, "bin", basename(shim));
  });
}

/** The words of a script's first line: its interpreter, and with `env` the program that this starts. */
function interpretersOf(program: string): string[] {
  return /^#!(.*)/.exec(headOf(program))?.[1]?.match(/[^\s\0]+/g) ?? [];
}

/** The manager behind a shim of mise, Volta or asdf. Their shims need the user's `HOME`, so they fail in a sandbox. */
function managerOf(shim: string, PATH: string): string | undefined {
  const real = realpathSync(shim);
  if (basename(real) === "volta-shim") return join(dirname(real), "volta");
  if (basename(dirname(shim)) !== "shims") return undefined;
  if (basename(real) === "mise") return real;
  const asdf = /^exec "?(\S*asdf)"? exec /m.exec(headOf(shim))?.[1];
  return asdf && (Bun.which(asdf, { PATH }) ?? join(realpathSync(dirname(shim)), "../bin/asdf"));
}

/** The program that a shim would start in `folder`; undefined if its manager names none. */
function askManager(manager: string, shim: string, folder: string): string | undefined {
  const key = `${folder}\0${shim}`;
  const known = answers.get(key);
  if (answers.has(key) && (known === undefined || existsSync(known))) return known;
  const options = { cwd: folder, stdin: "ignore", stderr: "ignore", timeout: ASKING_MS_MAX } as const;
  const said = orElse(() => Bun.spawnSync([manager, "which", basename(shim)], options).stdout.toString().trim(), "");
  const answer = isAbsolute(said) ? Bun.which(said) ?? undefined : undefined;
  answers.set(key, answer);
  return answer;
}

/** The start of a file. Empty if it cannot be read, since a binary may be executable without being readable. */
function headOf(path: string): string {
  const fd = orElse(() => openSync(path, "r"), undefined);
  if (fd === undefined) return "";
  using _ = ownedFile(fd);
  const head = Buffer.alloc(HEAD_BYTES);
  return head.toString("utf8", 0, readSync(fd, head));
}
