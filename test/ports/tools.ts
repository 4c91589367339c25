import { existsSync } from "node:fs";
import { join } from "node:path";
import { skipsWithout } from "../../lib/base/testing/missing_tools.ts";

const CACHE = join(import.meta.dir, "../../node_modules/.cache/cell-ports");

/** The folders that `install_tools.ts` fills. */
export const TOOLS = {
  mosquitto: join(CACHE, "mosquitto"),
  gitea: join(CACHE, "gitea"),
  valkey: join(CACHE, "valkey"),
} as const;

/** Whether tests are skipped because one of `TOOLS` is missing. */
export function lacksServers(): boolean {
  return Object.values(TOOLS).some((folder) => !existsSync(join(folder, "installed"))) &&
    skipsWithout("the programs of test/ports/install_tools.ts");
}
