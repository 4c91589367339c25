/** Installs Drizzle, which one of the services uses. */
import { installTool, run } from "../../harness/install_tool.ts";
import { DRIZZLE_FOLDER } from "./services.ts";

const PACKAGE = "drizzle-orm@0.45.4";

await installTool(DRIZZLE_FOLDER, "npm", [PACKAGE], async (folder) => {
  await run(["npm", "install", "--prefix", folder, "--ignore-scripts", "--no-audit", "--no-fund", PACKAGE], folder);
});
