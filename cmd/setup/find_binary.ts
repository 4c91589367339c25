import { existsSync, readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { CellError, KIB } from "../../lib/base/mod.ts";
import { ownPlatform, platformsOf } from "../../lib/package/mod.ts";
import { selfCommand } from "../process/self_exec_argv.ts";

/**
 * The number of leading bytes to search for the dynamic loader's name. Later in the file, every build mentions both C
 * libraries.
 */
const HEADER_BYTES = 4 * KIB;

/** A binary of Cell. */
export interface Binary {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly sha256: string;
  /** The file or archive that the binary was read from. */
  readonly source: string;
}

/** A shell script that prints its machine's platform, as `make release` names it. */
export const PLATFORM_SCRIPT = `
processor=$(uname -m | sed 's/x86_64/x64/; s/amd64/x64/; s/aarch64/arm64/')
[ "$(getconf LONG_BIT 2>/dev/null || echo 64)" = 64 ] || processor=32bit
libc=
if ls /lib/ld-musl-* >/dev/null 2>&1 && [ -z "$(ls /lib*/ld-linux-* 2>/dev/null)" ]; then libc=-musl; fi
echo "$(uname -s | tr A-Z a-z)-$processor$libc"`;

/**
 * Finds the binary for a platform such as "linux-arm64" or "linux-x64-musl"; a trailing "-glibc" is ignored. `from` is
 * a binary, an archive or the output folder of `make release`. Without it, the running binary must match the platform.
 * Throws FAILED_PRECONDITION with the command that builds a missing binary.
 */
export function findBinary(platform: string, from?: string): Binary {
  const wanted = supportedPlatform(platform);
  const lacking = (reason: string): CellError => refusal(`${reason}. ${releaseAdvice(wanted)}`);
  if (from === undefined && (selfCommand().length > 1 || releaseName(ownPlatform()) !== wanted)) {
    throw lacking(`this cell is no binary for ${wanted}`);
  }
  const path = resolve(from ?? process.execPath);
  const archive = `cell-${wanted}.tar.xz`;
  const source = existsSync(path) && statSync(path).isDirectory() ? join(path, archive) : path;
  if (!existsSync(source)) throw lacking(`there is no ${source}`);
  if (source !== path) assertListed(path, archive);
  const bytes = source.endsWith(".tar.xz") ? unpack(source) : readFileSync(source);
  const found = platformsOf(bytes.subarray(0, HEADER_BYTES)).map(releaseName);
  if (!found.includes(wanted)) {
    throw lacking(`${source}: expected a binary for ${wanted}, found ${found[0] ?? "another kind of file"}`);
  }
  return { bytes, sha256: Bun.SHA256.hash(bytes, "hex"), source };
}

/** Returns a platform's name in a release. Throws FAILED_PRECONDITION if Cell does not run there. */
export function supportedPlatform(platform: string): string {
  const name = releaseName(platform);
  if (/^(linux|darwin)-(x64|arm64)(-musl)?$/.test(name)) return name;
  throw refusal(`there is no Cell for ${name}: it needs a 64-bit Linux or macOS, on x86 or ARM`);
}

/** The sentence that says how to get a binary for `--from`. */
export function releaseAdvice(platform: string): string {
  return `In Cell's sources run \`make release PLATFORMS=${platform}\`, then add --from dist/release`;
}

function releaseName(platform: string): string {
  return platform.replace(/-glibc$/, "");
}

function assertListed(folder: string, archive: string): void {
  const sums = join(folder, "SHA256SUMS");
  const line = `${Bun.SHA256.hash(readFileSync(join(folder, archive)), "hex")}  ${archive}`;
  if (existsSync(sums) && readFileSync(sums, "utf8").includes(line)) return;
  throw refusal(`${archive} may be damaged: its hash is not in ${sums}`);
}

function unpack(archive: string): Uint8Array<ArrayBuffer> {
  const { success, stdout, stderr } = Bun.spawnSync(["tar", "-xJOf", archive, "cell"]);
  if (success) return new Uint8Array(stdout);
  throw refusal(`unpacking ${archive} with tar and xz: ${stderr.toString().trim()}`);
}

function refusal(message: string): CellError {
  return new CellError("FAILED_PRECONDITION", message);
}
