import { appendFileSync, existsSync } from "node:fs";
import { isAbsolute } from "node:path";

/** The variable that names the file in which skipped tests note what they lack. The runner prints it in its last lines. */
export const MISSING_FILE_VARIABLE = "CELL_TESTS_MISSING";

/** The name by which tests ask for a Python that can make environments. Debian has a separate package for that. */
export const PYTHON_VENV = "python3 -m venv";

/** Whether this machine has a program on the PATH, a file by its absolute path, or `PYTHON_VENV`. */
export function isPresent(tool: string): boolean {
  if (tool === PYTHON_VENV) {
    return isPresent("python3") && Bun.spawnSync(["python3", "-c", "import ensurepip"], { stderr: "ignore" }).success;
  }
  return isAbsolute(tool) ? existsSync(tool) : Bun.which(tool) !== null;
}

/** Whether tests are skipped because one of `tools` is absent. With CI=true they run all the same, and fail. */
export function lacksTools(...tools: string[]): boolean {
  return tools.filter((tool) => !isPresent(tool) && skipsWithout(tool)).length > 0;
}

/** Whether tests are skipped for want of `need`, which the caller has found to be missing. False with CI=true. */
export function skipsWithout(need: string): boolean {
  if (process.env["CI"] === "true") return false;
  noteMissing(need);
  return true;
}

/** Notes that tests are skipped for want of `need`. Use it directly for a need that CI may lack, too. */
export function noteMissing(need: string): void {
  const file = process.env[MISSING_FILE_VARIABLE];
  if (file === undefined) console.error(`tests are skipped for want of ${need}`);
  else appendFileSync(file, `${need.replaceAll("\n", " ")}\n`);
}
