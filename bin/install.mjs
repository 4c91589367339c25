// Compiles the program of the npm package into the binary for this machine, with the runtime that npm has installed beside it.
// As `postinstall` it never fails the installation, since the module "cell" works without the binary. With --now it does.
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = join(dirname(fileURLToPath(import.meta.url)), "..");
const folder = join(root, "dist/npm");
const isWanted = process.argv.includes("--now");

/** The package `bun` moves its executable into place by a script, which may not have run. */
function findRuntime() {
  const require = createRequire(import.meta.url);
  const manifest = require.resolve("bun/package.json");
  const scopes = createRequire(manifest).resolve.paths("@oven/bun").map((path) => join(path, "@oven")).filter(
    existsSync,
  );
  const candidates = [
    join(dirname(manifest), "bin/bun.exe"),
    ...scopes.flatMap((scope) => readdirSync(scope).map((name) => join(scope, name, "bin/bun"))),
  ];
  const { version } = require(manifest);
  const found = candidates.find((path) =>
    spawnSync(path, ["--version"], { encoding: "utf8" }).stdout?.trim() === version
  );
  if (found === undefined) throw new Error("npm has installed no build of the package bun that runs on this machine");
  return found;
}

function compile() {
  const [system, machine] = ["-s", "-m"].map((flag) => execFileSync("uname", [flag], { encoding: "utf8" }).trim());
  const binary = join(folder, `cell-${system}-${machine}`);
  execFileSync(findRuntime(), ["compile.js", binary], { cwd: join(folder, "program"), stdio: "pipe" });
}

// In a clone of the repository, make builds the binary.
if (isWanted || !existsSync(join(root, "main.ts"))) {
  try {
    if (isWanted) console.error("cell: compiling the binary for this machine, once");
    compile();
  } catch (error) {
    console.error(`cell: compiling the binary in ${folder} failed: ${error.message}`);
    if (isWanted) process.exit(1);
  }
}
