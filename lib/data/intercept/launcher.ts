/** Both sides of `cell __intercept`, which puts itself under the filter and then becomes the program. */
import { closeSync, readFileSync } from "node:fs";
import { FIRST_FILE, type Launch } from "../../host/sandbox/mod.ts";
import { executeFiltered, runListenerTrial } from "../../host/sys/file_calls/mod.ts";
import { anonymousFile } from "../../host/sys/mod.ts";

type Order = Pick<Launch, "command" | "env"> & { readonly folder: string };

/** Puts the launcher in front of a launch. The program's variables and folder travel as data, so the runtime obeys none. */
export function throughLauncher(launcher: readonly string[], launch: Launch, socket: number): Launch {
  const { command, env, files, folder = process.cwd() } = launch;
  return {
    command: [...launcher, String(FIRST_FILE + files.length)],
    env: {},
    files: [...files, socket, anonymousFile(JSON.stringify({ command, env, folder } satisfies Order))],
    folder: "/",
  };
}

/** Executes the program of `throughLauncher`, or without an argument makes a trial. Throws if it cannot be started. */
export function runLauncher([argument]: readonly string[]): never {
  if (argument === undefined) return runListenerTrial();
  const socket = Number(argument);
  const order = JSON.parse(readFileSync(socket + 1, "utf8")) as Order;
  closeSync(socket + 1);
  process.chdir(order.folder);
  const [word = "", ...args] = order.command;
  const path = Bun.which(word, { PATH: order.env["PATH"] ?? "" }) ?? word;
  return executeFiltered({ command: [path, ...args], env: order.env }, socket);
}
