/** The examples that run other people's programs, and where the tests keep them with those programs installed. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { skipsWithout } from "../../lib/base/testing/missing_tools.ts";

/** The folders in `examples`, each with the tool that installs its program. */
export const EXAMPLES = { "node-red": "npm", "datasette": "pip", "pocketbase": "go" } as const;

/** The Python packages of the project in `tickets`. */
export const TICKETS_PACKAGES: string = installedExample("tickets");

/** The copy of an example that `install_tools.ts` makes. */
export function installedExample(name: string): string {
  return join(import.meta.dir, "../../node_modules/.cache/cell-year", name);
}

/** Whether tests are skipped because one of the programs is not installed. */
export function lacksExamples(): boolean {
  return [...Object.keys(EXAMPLES), "tickets"].some((name) =>
    !existsSync(installedExample(name)) && skipsWithout(name)
  );
}
