/** Quick tests that spare most commands the loading of the readers of `cell.toml`. */
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { orElse } from "../../lib/base/mod.ts";

/** Returns the `cell.toml` files in and above `path`; none if the working folder has been deleted. */
export function configsAbove(path: string): string[] {
  const folder = orElse(() => resolve(path), undefined);
  if (folder === undefined) return [];
  const own = [join(folder, "cell.toml")].filter(existsSync);
  return folder === dirname(folder) ? own : [...own, ...configsAbove(dirname(folder))];
}

/** Whether `path` may be in an application with `[app] prefix = true`. */
export function mayHavePrefix(path: string): boolean {
  const mentionsPrefix = (file: string): boolean => statSync(file).isFile() && readFileSync(file).includes("prefix");
  return configsAbove(path).some((file) => orElse(() => mentionsPrefix(file), false));
}
