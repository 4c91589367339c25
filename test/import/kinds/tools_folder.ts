import { join } from "node:path";

/** The folder into which `install_tools.ts` puts the tools of an installer. */
export function toolsFolder(installer: "conda" | "npm"): string {
  return join(import.meta.dir, "../../../node_modules/.cache/cell-build-tools", installer);
}
