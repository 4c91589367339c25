/**
 * Installs PostgreSQL, MySQL, Valkey and MongoDB from conda-forge, and a client of MongoDB from npm.
 *
 * @takes 90 seconds
 */
import { installTool, run } from "../../../harness/install_tool.ts";
import { CONDA_PACKAGES, toolFolder } from "./tools.ts";

const MONGODB_CLIENT = "mongodb@8.0.0";

for (const [name, spec] of Object.entries(CONDA_PACKAGES)) {
  await installTool(toolFolder(name as keyof typeof CONDA_PACKAGES), "micromamba", [spec], async (folder) => {
    await run(["micromamba", "create", "--yes", "--prefix", `${folder}/env`, "--channel", "conda-forge", spec], folder);
  });
}
await installTool(toolFolder("mongodb-client"), "npm", [MONGODB_CLIENT], async (folder) => {
  await run(["npm", "install", "--prefix", folder, "--ignore-scripts", MONGODB_CLIENT], folder);
});
