/**
 * Installs Vite and socket.io.
 *
 * @takes 15 seconds
 */
import { installTool, run } from "../harness/install_tool.ts";
import { VITE_FOLDER } from "./vite_application.ts";

const PACKAGES = ["vite@8.4.6", "socket.io@4.8.4"];

await installTool(VITE_FOLDER, "npm", PACKAGES, async (folder) => {
  await run(["npm", "install", "--prefix", folder, "--ignore-scripts", "--no-audit", "--no-fund", ...PACKAGES], folder);
});
