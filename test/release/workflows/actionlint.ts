import { join } from "node:path";

/** The path of actionlint, after `install_tools.ts` has run. */
export const ACTIONLINT: string = join(import.meta.dir, "../../../node_modules/.cache/actionlint/actionlint");
