import { join } from "node:path";

/** The folder in which `install_tools.ts` makes a project or a tool. */
export function installedFolder(name: string): string {
  return join(import.meta.dir, "../../../node_modules/.cache/cell-frameworks", name);
}
