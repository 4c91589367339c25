// npm's `prepare`: runs scripts/npm.ts. It is for Node, because a fresh clone has no Bun yet.
//
// It also works around `npm install -g GIT_URL`. There npm runs a second `npm install` in its temporary clone, which inherits
// -g. So that one installs no dependencies, and replaces the package's global folder with a link to the clone. Then the first
// npm runs this script again, unpacks the package through the link, and deletes the clone.
//
// `bundleDependencies` in package.json belongs to the work-around. It names a dev dependency, so it bundles nothing. It makes
// npm unpack this package before its dependencies, which would otherwise be lost with the replaced folder.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, realpathSync, unlinkSync } from "node:fs";
import { basename, join } from "node:path";
import process from "node:process";

const { npm_config_global_prefix: prefix = "", npm_package_name: name = "", _PACOTE_NO_PREPARE_ } = process.env;
const root = process.cwd();
const globalFolder = join(prefix, "lib/node_modules", name);

/** Runs a program with its output on stderr, since `npm pack --json` owns stdout. */
function run(program, ...args) {
  execFileSync(program, args, { stdio: ["ignore", 2, 2] });
}

if (basename(root).startsWith("git-clone") && existsSync(globalFolder) && realpathSync(globalFolder) === root) {
  const isSecondNpm = _PACOTE_NO_PREPARE_ !== undefined;
  if (isSecondNpm) process.exit(0);
  unlinkSync(globalFolder);
  mkdirSync(globalFolder);
}
if (existsSync("node_modules")) run("node_modules/.bin/bun", "scripts/npm.ts");
else {
  // This ends with `prepare`, and so with the line above.
  const here = ["--global=false", "--location=project", `--prefix=${root}`];
  run("npm", "ci", ...here, "--include=dev", "--include=optional", "--ignore-scripts=false", "--no-audit", "--no-fund");
}
