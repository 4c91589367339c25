import { mkdirSync, mkdtempDisposableSync, readdirSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { CellError, orElse, toCellError } from "../../lib/base/mod.ts";
import { compileProgram, embeddedProgram, fetchRuntime, unpackProgram } from "../../lib/host/executable/mod.ts";
import { cacheDirectory } from "../../lib/host/home/mod.ts";
import { ownPlatform } from "../../lib/package/mod.ts";
import { say } from "../terminal/stderr.ts";
import { type Binary, findBinary, releaseAdvice, supportedPlatform } from "./find_binary.ts";

/** The number of a hash's digits in a file name. */
const HASH_DIGITS = 12;

/**
 * Like `findBinary`, but without `from` it makes this build of Cell for another platform. The home's cache keeps the latest
 * runtime and binary of each platform. A binary's name has the hash of its program, and then its own.
 */
export async function obtainBinary(platform: string, from?: string): Promise<Binary> {
  const wanted = supportedPlatform(platform);
  const packed = from === undefined && wanted !== supportedPlatform(ownPlatform()) ? embeddedProgram() : undefined;
  if (packed === undefined) return findBinary(wanted, from);
  const folder = join(cacheDirectory(), "binaries", wanted);
  const prefix = `cell-${Bun.SHA256.hash(packed, "hex").slice(0, HASH_DIGITS)}-`;
  mkdirSync(folder, { recursive: true });
  for (const name of readdirSync(folder).filter((name) => name.startsWith(prefix))) {
    const cached = orElse(() => findBinary(wanted, join(folder, name)), undefined);
    if (cached !== undefined && name === prefix + cached.sha256.slice(0, HASH_DIGITS)) return cached;
  }
  say(`making the binary for ${wanted}, once, with Bun's runtime from npm`);
  try {
    return await makeBinary(packed, wanted, folder, prefix);
  } catch (error) {
    const { code, message } = toCellError(error);
    const advice = `Try again, or build it on another machine. ${releaseAdvice(wanted)}`;
    throw new CellError(code, `${message}. ${advice}`, { cause: error });
  }
}

async function makeBinary(packed: Uint8Array, platform: string, folder: string, prefix: string): Promise<Binary> {
  const program = unpackProgram(packed);
  const runtime = join(folder, `bun-${program.runtime.version}`);
  await fetchRuntime(program.runtime, platform, runtime);
  // The drafts of a second command that runs meanwhile have these prefixes, too.
  const isOutdated = (name: string): boolean => !name.startsWith(prefix) && !name.startsWith(basename(runtime));
  for (const name of readdirSync(folder).filter(isOutdated)) {
    rmSync(join(folder, name), { recursive: true, force: true });
  }
  using draft = mkdtempDisposableSync(join(folder, prefix));
  await compileProgram(program, join(draft.path, "cell"), { platform, runtime });
  const binary = findBinary(platform, join(draft.path, "cell"));
  const source = join(folder, prefix + binary.sha256.slice(0, HASH_DIGITS));
  renameSync(binary.source, source);
  return { ...binary, source };
}
