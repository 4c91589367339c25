import { existsSync, mkdirSync, mkdtempDisposableSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { CellError, MINUTE } from "../../base/mod.ts";
import { runChild, syncPath } from "../sys/mod.ts";

const DOWNLOAD_MS_MAX = 10 * MINUTE;

/** One version of Bun. */
export interface RuntimePin {
  readonly version: string;
  /** The hashes of its npm packages `@oven/bun-NAME`, by that name. */
  readonly integrity: Readonly<Record<string, string>>;
}

/**
 * Downloads Bun for a platform such as "linux-arm64" from the user's npm registry to `path`, unless that file exists. Throws
 * UNAVAILABLE, also if the package has another hash.
 */
export async function fetchRuntime(pin: RuntimePin, platform: string, path: string): Promise<void> {
  if (existsSync(path)) return;
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  using folder = mkdtempDisposableSync(`${path}-`);
  const installed = await installInto(folder.path, pin, platform);
  syncPath(installed);
  renameSync(installed, path);
}

/** Installs with the package manager inside this executable, which checks the hash in the lock file. */
async function installInto(folder: string, { version, integrity }: RuntimePin, platform: string): Promise<string> {
  const failure = (why: string): CellError =>
    new CellError("UNAVAILABLE", `getting Bun ${version} for ${platform} from npm: ${why}`);
  const suffix = platform.replace("arm64", "aarch64").replace("-glibc", "");
  if (integrity[suffix] === undefined) throw failure("there is no such package");
  const name = `@oven/bun-${suffix}`;
  const manifest = { dependencies: { [name]: version } };
  const packages = { [name]: [`${name}@${version}`, "", {}, integrity[suffix]] };
  writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
  writeFileSync(
    join(folder, "bun.lock"),
    JSON.stringify({ lockfileVersion: 2, workspaces: { "": manifest }, packages }),
  );
  // A package from the user's own cache would not be checked.
  const env = { ...process.env, BUN_BE_BUN: "1", NO_COLOR: "1", BUN_INSTALL_CACHE_DIR: join(folder, "downloads") };
  const { exitCode, stderr } = await runChild(
    [process.execPath, "install", "--frozen-lockfile", "--ignore-scripts"],
    { cwd: folder, env, timeout: DOWNLOAD_MS_MAX },
  );
  // Bun takes the registry and its token from .npmrc, but not the proxy.
  const advice = "Behind a proxy, set HTTPS_PROXY";
  if (exitCode !== 0) throw failure(`${stderr.trim() || "the download did not finish"}. ${advice}`);
  return join(folder, "node_modules", name, "bin/bun");
}
