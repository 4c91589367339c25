import { appendFileSync, existsSync } from "node:fs";
import { isAbsolute } from "node:path";

/** The variable that names the file in which skipped tests note what they lack. The runner prints it in its last lines. */
export const MISSING_FILE_VARIABLE = "CELL_TESTS_MISSING";

/** Whether this machine has a program on the PATH, or a file by its absolute path. */
export function isPresent(tool: string): boolean {
  return isAbsolute(tool) ? existsSync(tool) : Bun.which(tool) !== null;
}

/** Whether tests are skipped because one of `tools` is absent. With CI=true they run all the same, and fail. */
export function lacksTools(...tools: string[]): boolean {
  return tools.filter((tool) => !isPresent(tool) && skipsWithout(tool)).length > 0;
}

/** Whether tests are skipped for want of `need`, which the caller has found to be missing. False with CI=true. */
export function skipsWithout(need: string): boolean {
  if (process.env["CI"] === "true") return false;
  const file = process.env[MISSING_FILE_VARIABLE];
  if (file === undefined) console.error(`tests are skipped for want of ${need}`);
  else appendFileSync(file, `${need.replaceAll("\n", " ")}\n`);
  return true;
}
