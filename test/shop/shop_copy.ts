import { cpSync, existsSync } from "node:fs";
import { basename, join } from "node:path";
import { lacksTools, skipsWithout } from "../../lib/base/testing/mod.ts";
import type { Laptop } from "./laptop.ts";

/** The example in the repository. */
export const EXAMPLE: string = join(import.meta.dir, "../../examples/shop");
/** The folder into which `install_tools.ts` installs the example's npm packages. */
export const PACKAGES_FOLDER: string = join(import.meta.dir, "../../node_modules/.cache/cell-shop");

/** What a developer who has tried the example may have left in it. */
const UNTRACKED = new Set([".cell", ".env", "dist", "node_modules"]);

/** Whether tests of the shop are skipped on this machine. */
export function lacksShopTools(): boolean {
  return lacksTools("python3", "chromium") || (!existsSync(PACKAGES_FOLDER) && skipsWithout("the shop's npm packages"));
}

/** Copies the example to a laptop, as it is after `npm ci`. */
export function copyShop(laptop: Laptop): void {
  const folder = laptop.project;
  cpSync(EXAMPLE, folder, { recursive: true, filter: (path) => !UNTRACKED.has(basename(path)) });
  cpSync(join(PACKAGES_FOLDER, "node_modules"), join(folder, "node_modules"), {
    recursive: true,
    verbatimSymlinks: true,
  });
  // npm would ask its registry for a newer npm.
  laptop.write("shop/.npmrc", "update-notifier=false\n");
}
