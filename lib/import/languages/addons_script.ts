/**
 * Next.js and Nuxt copy the packages that their server needs into its folder, with this machine's native addons. A
 * script in the project installs those packages again for each platform.
 *
 * Turned down: building with the nodes' packages, since the frameworks' own tools are native. Also turned down: naming
 * the packages in `cell.toml`, which would miss each later dependency.
 */
import type { OtherFile } from "../proposal/mod.ts";
import type { Command } from "./recipe.ts";

/** The script. It runs on Node, without dependencies. */
export const ADDONS_SCRIPT: OtherFile = {
  path: "cell-addons.mjs",
  text: String.raw`// Written by cell import. Replaces the native packages of a built server with those for a node.
// Cell describes the node to npm in environment variables.
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { dirname, join, resolve } from "node:path";

const [server, target] = process.argv.slice(2);
const manifestOf = (folder) => JSON.parse(fs.readFileSync(join(folder, "package.json"), "utf8"));
const remove = (path) => fs.rmSync(path, { recursive: true, force: true });
const project = manifestOf(".");
const ranges = { ...project.devDependencies, ...project.optionalDependencies, ...project.dependencies };
const [packages, links] = [[], []];

function search(folder, owner) {
  const [, name] = /node_modules\/(?:\.nitro\/)?((?:@[^/]+\/)?[^/@.][^/@]*)(?:@[^/]+)?$/.exec(folder) ?? [];
  if (name && fs.existsSync(join(folder, "package.json"))) {
    const manifest = manifestOf(folder);
    // The registry may have a stranger's package under the name of one from git or from a folder.
    const isPublished = manifest.name === name && !manifest.private && !/\/|^workspace:/.test(ranges[name] ?? "");
    packages.push(owner = { ...manifest, folder, isPublished });
  }
  for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) search(path, owner);
    else if (entry.isSymbolicLink()) links.push(path);
    else if (owner && path.endsWith(".node")) owner.hasAddon = true;
  }
}

function reinstall({ name, version, folder }) {
  console.log("installing", name, version, "for", target);
  const prefix = fs.mkdtempSync(resolve(dirname(server), "addon-"));
  try {
    if (fs.existsSync(".npmrc")) fs.symlinkSync(resolve(".npmrc"), join(prefix, ".npmrc"));
    const options = ["--install-strategy=shallow", "--legacy-peer-deps", "--no-audit", "--no-fund"];
    execFileSync("npm", ["install", "--prefix", prefix, name + "@" + version, ...options], { stdio: "inherit" });
    remove(folder);
    fs.renameSync(join(prefix, "node_modules", name), folder);
  } finally {
    remove(prefix);
  }
}

search(server);
// A package such as sharp has an optional dependency for each platform.
const partsOf = (one) => packages.filter(({ name, os, cpu }) => (os || cpu) && one.optionalDependencies?.[name]);
const native = packages.filter((one) => one.isPublished && (one.hasAddon || partsOf(one).length > 0));
const parts = native.flatMap(partsOf);
for (const { folder } of parts) remove(folder);
for (const one of native) {
  const isNested = native.some(({ folder }) => one.folder.startsWith(folder + "/"));
  if (!isNested && !parts.includes(one)) reinstall(one);
}
for (const link of links) if (!fs.existsSync(link)) remove(link);
`,
};

/** The command of `build` that runs the script on a server's folder. With `{node}`, Cell asks for the nodes' version. */
export function installAddons(server: string): Command {
  return ["node", ADDONS_SCRIPT.path, server, "{os}-{arch}-node{node}"];
}
