/**
 * Installs Gradle and Hugo from conda-forge, and pnpm and yarn from npm.
 *
 * @takes 60 seconds
 */
import { installTool, run } from "../../harness/install_tool.ts";
import { toolsFolder } from "./tools_folder.ts";

const OF_CONDA = ["gradle", "hugo", "openjdk=25"];
const OF_NPM = ["pnpm@12.31.0", "yarn@1.22.22"];

await installTool(toolsFolder("conda"), "micromamba", OF_CONDA, async (folder) => {
  await run(["micromamba", "create", "-qy", "-p", `${folder}/env`, "-c", "conda-forge", ...OF_CONDA], folder);
});
await installTool(toolsFolder("npm"), "npm", OF_NPM, async (folder) => {
  await run(["npm", "install", "--prefix", folder, "--no-audit", "--no-fund", ...OF_NPM], folder);
});
