import { existsSync } from "node:fs";
import { isAbsolute } from "node:path";

/**
 * Whether tests are skipped because one of `tools` is absent: a program on the PATH, or a file by its absolute path. Says which
 * one it is. With CI=true the tests run all the same, and fail.
 */
export function lacksTools(...tools: string[]): boolean {
  const absent = tools.filter((tool) => isAbsolute(tool) ? !existsSync(tool) : Bun.which(tool) === null);
  if (absent.length === 0 || process.env["CI"] === "true") return false;
  console.error(`tests are skipped for want of ${absent.join(", ")}`);
  return true;
}
