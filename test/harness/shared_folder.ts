import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Machine } from "./isolated_machine.ts";

/**
 * Makes the folder `shared`, through which a test and its services pass files, and returns its path. It writes the
 * `cell.toml` that opens the folder to the sources in the working folder of each machine. All get that of the first one.
 */
export function shareFolder(machine: Machine, ...others: Machine[]): string {
  const folder = join(machine.folder, "shared");
  mkdirSync(folder, { recursive: true });
  for (const one of [machine, ...others]) one.write("cell.toml", `[cell.capsid]\nwrite = ["${folder}"]\n`);
  return folder;
}
