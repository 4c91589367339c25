import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { dependencies, devDependencies } from "../package.json" with { type: "json" };

const ROOT = join(import.meta.dir, "..");
/** The packages that only checks and tests use. Any other one counts as part of the binary, with its dependencies. */
const TOOLS: readonly string[] = ["@hono/bun", "@msgpack/msgpack", "bittorrent-dht", "deno", "fast-check"];
const LICENSE_FILE = /^(licen[cs]e|copying|notice|copyrightnotice|thirdpartynotice)/i;

/** The name of the file with `thirdPartyLicenses`. */
export const THIRD_PARTY_FILE = "THIRD_PARTY_LICENSES.md";

/** Returns the licences of the runtime, and of the npm packages whose code or types the binary contains. */
export function thirdPartyLicenses(): string {
  const folders = new Set(
    Object.keys(devDependencies).filter((name) => !TOOLS.includes(name)).map((name) => `node_modules/${name}`),
  );
  for (const folder of folders) {
    const { dependencies = {} } = JSON.parse(read(folder, "package.json"));
    for (const name of Object.keys(dependencies)) folders.add(dependencyFolder(folder, name));
  }
  return [
    `# Bun ${dependencies.bun}`,
    read("node_modules/bun-types/docs/project/license.mdx").replace(/^---[^]*?---\s*/, ""),
    ...["MIT", "LGPL-2.0", "LGPL-2.1"].flatMap((name) => [`## ${name}`, read(`scripts/licenses/${name}.txt`)]),
    ...[...folders].sort().flatMap(sectionOf),
  ].join("\n\n") + "\n";
}

function dependencyFolder(dependent: string, name: string): string {
  const folder = join(dependent, "node_modules", name);
  return dependent === "." || existsSync(join(ROOT, folder)) ? folder : dependencyFolder(join(dependent, ".."), name);
}

function sectionOf(folder: string): string[] {
  const { name, version, license } = JSON.parse(read(folder, "package.json"));
  const files = readdirSync(join(ROOT, folder)).filter((file) => LICENSE_FILE.test(file)).sort();
  if (license === undefined && files.length === 0) throw new Error(`${name} names no licence`);
  return [`# ${name} ${version}`, ...files.length > 0 ? files.map((file) => read(folder, file)) : [license]];
}

function read(...path: string[]): string {
  return readFileSync(join(ROOT, ...path), "utf8").trimEnd();
}
