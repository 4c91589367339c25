import { inheritClaim } from "../../lib/host/home/mod.ts";
import { serveFile } from "../run/serve_file.ts";

/**
 * `cell __serve [--inspect] [--folder FOLDER] FILE NAME LOCK_FD PARENT_FD ARG...`: the child that `cell run --watch`
 * starts after every change. LOCK_FD is the parent's lock on the service name, and PARENT_FD is a pipe that closes when
 * the parent exits. FOLDER holds the `cell.toml`, if the user named a folder.
 */
export async function main(given: string[]): Promise<void> {
  const inspect = given[0] === "--inspect";
  const words = given.slice(inspect ? 1 : 0);
  const folder = words[0] === "--folder" ? words[1] : undefined;
  const [file = "", name = "", lockFd = "", parentFd = "", ...args] = words.slice(folder === undefined ? 0 : 2);
  const parent = { claim: inheritClaim(name, Number(lockFd)), fd: Number(parentFd) };
  await serveFile(file, { name, parent, args, folder, inspect });
}
