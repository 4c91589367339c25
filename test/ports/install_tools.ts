/**
 * Unpacks Debian's mosquitto and Redis, and Gitea and Valkey of conda-forge. It installs no system package.
 *
 * @takes 30 seconds
 */
import { join } from "node:path";
import "../data/databases/install_tools.ts";
import { installTool, run, unpackDebianPackages } from "../harness/install_tool.ts";
import { TOOLS } from "./tools.ts";

const MOSQUITTO = ["mosquitto", "mosquitto-clients"];
const GITEA = "gitea=1.25.5";
const VALKEY = "valkey-server=9";

await installTool(TOOLS.mosquitto, "apt-get", MOSQUITTO, (folder) => unpackDebianPackages(MOSQUITTO, folder));
await installTool(TOOLS.gitea, "micromamba", [GITEA], async (folder) => {
  await run(["micromamba", "create", "-y", "--no-deps", "-p", join(folder, "env"), "-c", "conda-forge", GITEA], folder);
});
await installTool(TOOLS.valkey, "micromamba", [VALKEY], async (folder) => {
  await run(["micromamba", "create", "-y", "-p", join(folder, "env"), "-c", "conda-forge", VALKEY], folder);
});
