import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/missing_tools.ts";

const CACHE = join(import.meta.dir, "../../../node_modules/.cache/cell-databases");

/** The folders that `install_tools.ts` fills. `debian` has the unpacked packages of Redis, MariaDB and etcd. */
export const TOOLS = {
  debian: join(CACHE, "debian"),
  bolt: join(CACHE, "bolt"),
  django: join(CACHE, "django"),
} as const;

/** Whether tests are skipped because PostgreSQL or one of `TOOLS` is missing. */
export function lacksDatabases(): boolean {
  const isInstalled = Object.values(TOOLS).every((folder) => existsSync(join(folder, "installed")));
  return lacksTools("pg_ctlcluster", "unshare") ||
    (!isInstalled && skipsWithout("the programs of test/data/databases/install_tools.ts"));
}

/** The folder of PostgreSQL's programs, which Debian keeps off the PATH. */
export function postgresFolder(): string {
  return `/usr/lib/postgresql/${Math.max(...readdirSync("/usr/lib/postgresql").map(Number))}/bin`;
}
