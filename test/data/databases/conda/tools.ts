import { existsSync } from "node:fs";
import { join } from "node:path";
import { skipsWithout } from "../../../../lib/base/testing/missing_tools.ts";

const CACHE = join(import.meta.dir, "../../../../node_modules/.cache/cell-conda-databases");

/** The packages of conda-forge, by the name of their folder. */
export const CONDA_PACKAGES = {
  postgres18: "postgresql=18",
  mysql: "mysql-server=8.4",
  valkey: "valkey-server=9",
  mongodb: "mongodb=8",
} as const;

/** The folder that `install_tools.ts` fills with a package, or with npm's client of MongoDB. */
export function toolFolder(name: keyof typeof CONDA_PACKAGES | "mongodb-client"): string {
  return join(CACHE, name);
}

/** Whether tests are skipped because `install_tools.ts` has not installed everything. */
export function lacksCondaDatabases(): boolean {
  const names = [...Object.keys(CONDA_PACKAGES), "mongodb-client"];
  return !names.every((name) => existsSync(join(CACHE, name, "installed"))) &&
    skipsWithout("the programs of test/data/databases/conda/install_tools.ts");
}

/** The folder of a package's programs. */
export function programsOf(name: keyof typeof CONDA_PACKAGES): string {
  return join(CACHE, name, "env/bin");
}
