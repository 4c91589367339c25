/**
 * Installs the npm packages of examples/shop, outside of the example.
 *
 * @takes 40 seconds
 */
import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { installTool, run } from "../harness/install_tool.ts";
import { EXAMPLE, PACKAGES_FOLDER } from "./shop_copy.ts";
// The story of the domain needs pebble.
import "../https/install_tools.ts";

const FILES = ["package.json", "package-lock.json"];

await installTool(
  PACKAGES_FOLDER,
  "npm",
  FILES.map((name) => readFileSync(join(EXAMPLE, name), "utf8")),
  async (folder) => {
    for (const name of FILES) copyFileSync(join(EXAMPLE, name), join(folder, name));
    await run(["npm", "ci", "--include=dev", "--no-audit", "--no-fund"], folder);
  },
);
