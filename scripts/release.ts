/**
 * Compiles the binary for every platform, and adds the archives with SHA256SUMS and install.sh to dist/release:
 * `bun scripts/release.ts [PLATFORM...]`. The same sources and the same Bun give the same bytes.
 */
import { copyFileSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { build, readProgram } from "./build.ts";
import { listInSums, packRelease } from "./release_archive.ts";

const PLATFORMS = ["linux-x64", "linux-arm64", "linux-x64-musl", "linux-arm64-musl", "darwin-x64", "darwin-arm64"];

const wanted = process.argv.length > 2 ? process.argv.slice(2) : PLATFORMS;
const unknown = wanted.filter((platform) => !PLATFORMS.includes(platform));
if (unknown.length > 0) throw new Error(`no such platform: ${unknown.join(", ")}; expected ${PLATFORMS.join(", ")}`);

const folder = process.env["CELL_RELEASE_FOLDER"] ?? join(import.meta.dir, "../dist/release");
mkdirSync(folder, { recursive: true });

const program = await readProgram();
for (const platform of wanted) {
  const path = join(folder, `.cell-${platform}`);
  await build(program, path, platform);
  const line = await packRelease(path, platform, folder);
  const [digest = "", name = ""] = line.split("  ");
  listInSums(folder, line);
  console.error(`${name}  ${(Bun.file(join(folder, name)).size / 2 ** 20).toFixed(0)} MiB  ${digest.slice(0, 16)}`);
  rmSync(path);
}
const kept = PLATFORMS.filter((other) => !wanted.includes(other) && existsSync(join(folder, `cell-${other}.tar.xz`)));
if (kept.length > 0) console.error(`kept from earlier runs, whose sources may differ: ${kept.join(" ")}`);
copyFileSync(join(import.meta.dir, "install.sh"), join(folder, "install.sh"));
