/** Installs seaweedfs, a server of S3. Without micromamba, its tests are skipped. */
import { join } from "node:path";
import { installTool, run } from "../harness/install_tool.ts";
import { SEAWEED_FOLDER } from "./fixtures/seaweed_folder.ts";

const PACKAGE = "seaweedfs=4.18";

await installTool(SEAWEED_FOLDER, "micromamba", [PACKAGE], async (folder) => {
  await run(["micromamba", "create", "-y", "-p", join(folder, "env"), "-c", "conda-forge", PACKAGE], folder);
});
