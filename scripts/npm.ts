/**
 * Writes what the npm package holds into dist/npm: the module "cell" for Node and Bun, and the program as JavaScript for every
 * platform. `bin/install.mjs` compiles the program where it is installed. npm runs this before it packs (`prepare`).
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { sdkFiles } from "../lib/project/editor_setup/embed_sdk.ts";
import { SDK_FOLDER } from "../lib/project/editor_setup/sdk_package.ts";
import { BUILD_FLAGS, BYTECODE_ORDER } from "./build.ts";

const root = join(import.meta.dir, "..");
const program = join(root, "dist/npm/program");

rmSync(join(root, "dist/npm"), { recursive: true, force: true });
for (const [name, text] of Object.entries(sdkFiles())) await Bun.write(join(root, SDK_FOLDER, name), text);
// The macros run here: the runtime refuses to run any from a node_modules.
const command = [
  process.execPath,
  "build",
  "main.ts",
  "--target=bun",
  "--splitting",
  "--minify-whitespace",
  "--outdir",
  program,
];
const bundled = Bun.spawnSync(command, { cwd: root, stdout: "pipe", stderr: "pipe" });
if (!bundled.success) throw new Error(`bundling the program failed:\n${bundled.stdout}${bundled.stderr}`);
await Bun.write(join(program, "bytecode.order"), Bun.file(BYTECODE_ORDER));
await Bun.write(join(program, "flags.json"), JSON.stringify([...BUILD_FLAGS, "--bytecode-order=bytecode.order"]));
