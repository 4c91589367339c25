import { constants, lstatSync, openSync, readSync, statSync } from "node:fs";
import { posix } from "node:path";
import { CellError, orElse } from "../../base/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";
import type { ImageConfig } from "../format/mod.ts";
import { resolveInRoot } from "../store/mod.ts";
import type { RootView } from "./container_root.ts";

/** One process to start in a container. */
export interface ContainerProcess {
  readonly view: RootView;
  readonly hostname: string;
  readonly workdir: string;
  readonly env: Readonly<Record<string, string>>;
  /** Files in a writable /dev are memory that only a control group counts. */
  readonly hasMemoryLimit: boolean;
}

/** Joins the entrypoint and the command as Docker does. Throws FAILED_PRECONDITION if both are empty. */
export function fullCommand(
  config: Pick<ImageConfig, "entrypoint" | "cmd">,
  entrypoint: readonly string[] | undefined,
  command: readonly string[],
): string[] {
  const first = entrypoint ?? config.entrypoint;
  // `ENTRYPOINT [""]` removes the entrypoint of a base image.
  const isRemoved = first.length === 1 && first[0] === "";
  const words = [...isRemoved ? [] : first, ...command.length > 0 || entrypoint ? command : config.cmd];
  if (words.length > 0) return words;
  throw new CellError("FAILED_PRECONDITION", "the image names no program. Write command below [cell]");
}

/** Replaces the word `{entrypoint}` with the image's own Entrypoint, and as the last word also with its Cmd. */
export function withImageEntrypoint(
  config: Pick<ImageConfig, "entrypoint" | "cmd">,
  words: readonly string[],
): readonly string[] {
  const index = words.indexOf("{entrypoint}");
  return index === -1 ? words : [...words.slice(0, index), ...fullCommand(config, undefined, words.slice(index + 1))];
}

/** Throws FAILED_PRECONDITION unless a command's first word names a file of the container that may be executed. */
export function assertExecutable(word: string, { view, workdir, env }: ContainerProcess): void {
  const folders = word.includes("/") ? [""] : env["PATH"]!.split(":");
  const files = folders.flatMap((folder) =>
    orElse(() => [resolveInRoot(view.path, posix.resolve(workdir, folder, word))], [])
  ).filter((path) => orElse(() => lstatSync(path).isFile(), false));
  const program = files.find((path) => (lstatSync(path).mode & 0o100) !== 0);
  if (program !== undefined && !orElse(() => isWindowsScript(program), false)) return;
  if (program !== undefined) {
    throw new CellError("FAILED_PRECONDITION", `the script ${word} has Windows line endings (CRLF). Save it with LF`);
  }
  const searched = word.includes("/") ? "" : `, on its PATH (${env["PATH"]})`;
  const why = files.length > 0 ? "may not be executed" : `was not found in the image${searched}`;
  throw new CellError("FAILED_PRECONDITION", `the program ${word} ${why}`);
}

/** The kernel would look for an interpreter whose name ends in a carriage return. */
function isWindowsScript(path: string): boolean {
  using file = ownedFile(openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK));
  const head = Buffer.alloc(256);
  return /^#! *\S+\r\n/.test(head.toString("latin1", 0, readSync(file.fd, head)));
}

/** Returns bubblewrap's options for the users and the host name of a new container. */
export function identityOptions({ view: { user }, hostname }: ContainerProcess): string[] {
  const users = ["--unshare-user", "--uid", String(user.uid), "--gid", String(user.gid)];
  return [...users, "--unshare-uts", "--hostname", hostname];
}

/**
 * Returns bubblewrap's options in the form of `--args`, except those for namespaces and the filter. Throws
 * INVALID_ARGUMENT for a zero byte, with which an image could add options.
 */
export function containerOptions({ view, workdir, env, hasMemoryLimit }: ContainerProcess): string {
  const options = [
    ...["--cap-drop", "ALL"],
    ...["--bind", view.path, "/"],
    // The machine's root could write to /proc/sys by its uid alone.
    ...["--proc", "/proc", "--ro-bind", "/proc/sys", "/proc/sys"],
    ...["--dev", "/dev", "--bind", view.sharedMemory, "/dev/shm"],
    ...view.machineOptions ?? ["--ro-bind-try", "/sys", "/sys"],
    // The kernel refuses to mount a device that was unplugged, and that must not fail every command and sidecar.
    ...(view.devices ?? []).flatMap(({ path, real }) => statSync(real).nlink === 0 ? [] : ["--dev-bind", real, path]),
    ...hasMemoryLimit ? ["--remount-ro", "/dev"] : [],
    ...["--chdir", workdir],
    ...Object.entries(env).flatMap(([name, value]) => ["--setenv", name, value]),
  ];
  if (!options.some((option) => option.includes("\0"))) return options.map((option) => `${option}\0`).join("");
  throw new CellError("INVALID_ARGUMENT", "a variable or the working directory of the image contains a zero byte");
}
