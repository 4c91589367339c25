/**
 * Writes what the npm package holds into dist/npm: the module "cell" for Node and Bun, and the program for every
 * platform. `bin/install.mjs` compiles the program where it is installed. npm runs this before it packs (`prepare`).
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { sdkFiles } from "../lib/project/editor_setup/embed_sdk.ts";
import { SDK_FOLDER } from "../lib/project/editor_setup/sdk_package.ts";
import { readProgram } from "./build.ts";
import { THIRD_PARTY_FILE, thirdPartyLicenses } from "./third_party_licenses.ts";

const root = join(import.meta.dir, "..");
const folder = join(root, "dist/npm/program");

rmSync(join(root, "dist/npm"), { recursive: true, force: true });
for (const [name, text] of Object.entries(sdkFiles())) await Bun.write(join(root, SDK_FOLDER, name), text);
const { bytecodeOrder, ...program } = await readProgram();
await Bun.write(join(folder, "program.json"), JSON.stringify(program));
await Bun.write(join(folder, "bytecode.order"), bytecodeOrder);
await Bun.write(join(folder, THIRD_PARTY_FILE), thirdPartyLicenses());
const { outputs } = await Bun.build({ entrypoints: [join(import.meta.dir, "npm_compile.ts")], target: "bun" });
await Bun.write(join(folder, "compile.js"), outputs[0]!);
