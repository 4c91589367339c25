/**
 * Installs MySQL from conda-forge.
 *
 * @takes 20 seconds
 */
import { installTool, run } from "../../harness/install_tool.ts";
import { MYSQL_FOLDER } from "./mysql_folder.ts";

const PACKAGES = ["mysql-server", "mysql-client"];

await installTool(MYSQL_FOLDER, "micromamba", PACKAGES, async (folder) => {
  await run(["micromamba", "create", "-qy", "-p", `${folder}/prefix`, "-c", "conda-forge", ...PACKAGES], folder);
});
