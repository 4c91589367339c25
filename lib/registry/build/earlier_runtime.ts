import { join } from "node:path";
import { fetchRuntime } from "../../host/executable/mod.ts";
import { cacheDirectory } from "../../host/home/mod.ts";
import { ownPlatform } from "../../package/mod.ts";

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

/** Whether this version of Cell contained the earlier Bun. */
export function hadEarlierRuntime(cellVersion: string): boolean {
  return Bun.semver.satisfies(cellVersion, "<0.3.0");
}

/** Returns the path of the earlier Bun, which it downloads once from the user's npm registry. Throws UNAVAILABLE. */
export async function earlierRuntime(): Promise<string> {
  const path = join(cacheDirectory(), `bun-${VERSION}`);
  await fetchRuntime({ version: VERSION, integrity: INTEGRITY }, ownPlatform(), path);
  return path;
}
