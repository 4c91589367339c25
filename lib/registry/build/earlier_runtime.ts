import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError, MINUTE } from "../../base/mod.ts";
import { cacheDirectory } from "../../host/home/mod.ts";
import { runChild } from "../../host/sys/mod.ts";
import { ownPlatform } from "../../project/package/mod.ts";

/** The Bun of Cell 0.1 and 0.2. Its bundler prints some code differently, so only it reproduces all their packages. */
const VERSION = "1.4.5";
/** The hashes of its npm packages, `@oven/bun-PLATFORM`. */
const INTEGRITY: Readonly<Record<string, string>> = {
  "darwin-aarch64": "sha512-4MIFXHmctH2EhAxLXm2/qxNtv17dFtLJylvaOCsrgq6KSqHTs6eW5YSrJjRbJxYUJaR901fsN8JfZOa+CsWpWQ==",
  "darwin-x64": "sha512-qkLPMGHZM9NI6CeHTWwVezzmlo6cC4Ta7yUAjYIWXS366qQcOlcp75t2uZyiuVRBMPS0h9qE0tCcvCHGaFqjJg==",
  "linux-aarch64": "sha512-4BXmsSKnjOrlGWqZV4x/oWa7AVoR+B6lCXddMzOAXBIm3t50eslg9wb66gmtW1AamEQ1l1CDvmmruysEhqOWMg==",
  "linux-aarch64-musl":
    "sha512-XCNc+WvvMAdNNb+OWTogpy+N9wm62fkVeEVLb6how0RZhW5LPi6c7BlkeVCuWps7XjEl2saFpHFa20/1E+PAHg==",
  "linux-x64": "sha512-IWX9BELoGHAUtMonkeSaNaZwXzRk+oDw6Mk+HBFXd3KHYIBNBsIGRupMZPcgNoDbJpLu6gAJjIoIVPZtt1aJ1g==",
  "linux-x64-musl": "sha512-10QoW/YfTgnURaGEaHpJCiXjLI2e5iTtfVDaA5JKcyUzaa1cq6cVUY9/Uq5XkYzvtRjHLRe9Oj/lTDIQcxy8HQ==",
};
const DOWNLOAD_MS_MAX = 10 * MINUTE;

/** Whether this version of Cell contained the earlier Bun. */
export function hadEarlierRuntime(cellVersion: string): boolean {
  return Bun.semver.satisfies(cellVersion, "<0.3.0");
}

/** Returns the path of the earlier Bun, which it downloads once from the user's npm registry. Throws UNAVAILABLE. */
export async function earlierRuntime(): Promise<string> {
  const path = join(cacheDirectory(), `bun-${VERSION}`);
  if (existsSync(path)) return path;
  mkdirSync(cacheDirectory(), { recursive: true, mode: 0o700 });
  const folder = mkdtempSync(`${path}-`);
  try {
    renameSync(await installInto(folder), path);
    return path;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Installs with the package manager inside this executable, which checks the hash in the lock file. */
async function installInto(folder: string): Promise<string> {
  const platform = ownPlatform().replace("arm64", "aarch64").replace("-glibc", "");
  const name = `@oven/bun-${platform}`;
  const manifest = { dependencies: { [name]: VERSION } };
  const packages = { [name]: [`${name}@${VERSION}`, "", {}, INTEGRITY[platform]] };
  writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
  writeFileSync(
    join(folder, "bun.lock"),
    JSON.stringify({ lockfileVersion: 2, workspaces: { "": manifest }, packages }),
  );
  const { exitCode, stderr } = await runChild(
    [process.execPath, "install", "--frozen-lockfile", "--ignore-scripts", "--cache-dir=downloads"],
    { cwd: folder, env: { ...process.env, BUN_BE_BUN: "1", NO_COLOR: "1" }, timeout: DOWNLOAD_MS_MAX },
  );
  if (exitCode === 0) return join(folder, "node_modules", name, "bin/bun");
  throw new CellError("UNAVAILABLE", `getting Bun ${VERSION}, which built this release, from npm: ${stderr.trim()}`);
}
