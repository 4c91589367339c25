/**
 * Unpacks unbound and dig, so no daemon starts. Without apt, their tests are skipped.
 *
 * @takes 20 seconds
 */
import { installTool, unpackDebianPackages } from "../harness/install_tool.ts";
import { TOOLS_FOLDER } from "./fixtures/tools_folder.ts";

const PACKAGES = ["unbound", "bind9-dnsutils"];

await installTool(TOOLS_FOLDER, "apt-get", PACKAGES, (folder) => unpackDebianPackages(PACKAGES, folder));
