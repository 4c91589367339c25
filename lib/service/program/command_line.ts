import { existsSync, openSync, readSync } from "node:fs";
import { basename, delimiter, isAbsolute, join, resolve } from "node:path";
import { CellError, orElse, PYTHON_ENVIRONMENT_MARK, shellText } from "../../base/mod.ts";
import type { Launch } from "../../host/sandbox/mod.ts";
import { assertMountExecutes } from "./noexec_mount.ts";
import { ownedFile } from "../../host/sys/mod.ts";

/** Linux reads this much of the first line of a script. */
const SHEBANG_BYTES_MAX = 256;
/** Matches a first line whose carriage return becomes part of the interpreter's name, or of a shell's options. */
const WINDOWS_SHEBANG = /^#![ \t]*(?:\S+|\S*\/env[ \t]+\S+|\S*\/(?:ba|da|z)?sh[ \t].*)\r\n/;

/** The values of `{host}`, `{port}` and `{data}`. Each is computed only if the command has it. */
export type Placeholders = { readonly [name in "host" | "port" | "data"]: () => string };

/** The words of a command with their placeholders replaced. Other braces stay. */
export function withPlaceholders(command: readonly string[], values: Placeholders): string[] {
  return command.map((word) => word.replace(/\{(host|port|data)\}/g, (_, name: keyof Placeholders) => values[name]()));
}

/** The launch of a program of this machine in `folder`, with this process's variables and `env`. */
export function localLaunch(
  command: readonly string[],
  filesFolder: string,
  folder: string,
  env: Launch["env"],
): Launch {
  // Python holds its output back unless it goes to a terminal.
  const inherited = { PYTHONUNBUFFERED: "1", ...process.env as Launch["env"] };
  const paths = { PATH: searchPath(filesFolder), PWD: folder, ...pythonPath(filesFolder, folder) };
  return { command, env: { ...inherited, ...env, ...paths }, files: [], folder };
}

/** The `PATH` of a program whose files are in `folder`. */
function searchPath(folder: string): string {
  const binaries = join(folder, "node_modules", ".bin");
  const ofPython = pythonFolders(folder).map((name) => join(folder, name, "bin"));
  const own = [binaries, ...ofPython].filter((path) => existsSync(path));
  return [...own, process.env["PATH"] ?? "/usr/bin:/bin"].join(delimiter);
}

/** The relative folders of `PYTHONPATH` that a build has made Python environments. */
function pythonFolders(folder: string): string[] {
  return (process.env["PYTHONPATH"]?.split(delimiter) ?? []).filter((name) =>
    !isAbsolute(name) && resolve(folder, name) !== folder && existsSync(join(folder, name, PYTHON_ENVIRONMENT_MARK))
  );
}

/** Names the installed packages by absolute paths too, so that a command finds them after a change of directory. */
function pythonPath(filesFolder: string, workingFolder: string): Launch["env"] {
  const absolute = pythonFolders(filesFolder).map((name) => join(workingFolder, name));
  return absolute.length === 0 ? {} : { PYTHONPATH: [process.env["PYTHONPATH"], ...absolute].join(delimiter) };
}

/**
 * The file that a command's first word names: in `folder`, else on the `searchPath`. Throws FAILED_PRECONDITION without
 * one, and for a script that its Windows line ends keep from starting.
 */
export function findProgram(word: string, folder: string): string {
  const own = resolve(folder, word);
  const found = Bun.which(own) ?? (word.includes("/") ? null : Bun.which(word, { PATH: searchPath(folder) }));
  assertMountExecutes(found ?? own, word);
  if (found !== null) {
    if (!WINDOWS_SHEBANG.test(orElse(() => headOf(found), ""))) return found;
    throw new CellError("FAILED_PRECONDITION", `the program ${word} has Windows line ends (CRLF). Save it with LF`);
  }
  const where = isAbsolute(word)
    ? "on this machine, or its sandbox hides it"
    : word.includes("/")
    ? "among the service's files"
    : `among the service's files, nor on the PATH (${process.env["PATH"]})`;
  const why = existsSync(own) ? `may not be executed. Run: chmod +x ${shellText(word)}` : `was not found ${where}`;
  throw new CellError("FAILED_PRECONDITION", `the program ${word} ${why}`);
}

/** Throws FAILED_PRECONDITION if the file is a script whose interpreter is missing. `folder` has the service's files. */
export function assertInterpreter(path: string, folder: string): void {
  // Ignore a read error, since a binary may be executable without being readable.
  const [, interpreter, argument = ""] = /^#![ \t]*(\/\S+)[ \t]*(\S*)/.exec(orElse(() => headOf(path), "")) ?? [];
  if (interpreter === undefined) return;
  const needed = basename(interpreter) === "env" && /^\w[\w.-]*$/.test(argument) ? argument : interpreter;
  if (Bun.which(needed, { PATH: searchPath(folder) }) !== null) return;
  const why = `this machine lacks ${needed}, the interpreter in its first line`;
  throw new CellError("FAILED_PRECONDITION", `the program ${basename(path)} cannot be started: ${why}`);
}

function headOf(path: string): string {
  using file = ownedFile(openSync(path, "r"));
  const head = Buffer.alloc(SHEBANG_BYTES_MAX);
  return head.toString("utf8", 0, readSync(file.fd, head));
}
