/**
 * Compiles main.ts into one executable: `bun scripts/build.ts OUT [TARGET]`. TARGET is one of Bun's, such as
 * bun-linux-arm64; the default is this machine.
 */
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { compileProgram, fetchRuntime, type Program, type RuntimePin } from "../lib/host/executable/mod.ts";
import { ownPlatform } from "../lib/package/mod.ts";
import { RUNTIME_TSCONFIG } from "../lib/service/loader/runtime_tsconfig.ts";
import { programSources } from "./program_sources.ts";

const root = join(import.meta.dir, "..");

/** The flags of every build; the start benchmark compiles its empty program with the same. */
export const BUILD_FLAGS = [
  "--compile",
  "--bytecode",
  "--minify",
  "--sourcemap",
  "--format=esm",
  // What a command imports on demand is a chunk of its own; in one piece every start would read the compiler, too.
  "--splitting",
  // Each chunk costs a start some time, and without this most are a few hundred bytes.
  "--min-chunk-size=16384",
  // A service runs in its user's folder: what lies there configures the user's tools, not this binary.
  "--no-compile-autoload-dotenv",
  "--no-compile-autoload-bunfig",
  // The packages beside a service say in theirs what an import of them means.
  "--compile-autoload-package-json",
  // Short names stand for what the tsconfig.json of the source file says, and no other one is heeded.
  "--compile-autoload-tsconfig",
  `--compile-exec-argv=--tsconfig-override=${RUNTIME_TSCONFIG}`,
];

/**
 * The functions that the usual commands run, as `make bytecode-order` has recorded them. The compiler lays their bytecode
 * side by side, so a start touches fewer pages. The file changes nothing but the layout.
 */
export const BYTECODE_ORDER = join(import.meta.dir, "bytecode.order");

/** These keep the folder in which the program is compiled, and the files around it, out of the binary. */
const ISOLATING_FLAGS = [
  "--no-macros",
  // TypeScript names its own path, and an optional package.
  '--define=__dirname="/$bunfs/root"',
  '--define=__filename="/$bunfs/root/cell"',
  "--external=source-map-support",
];

/** Reads the program from this repository, and runs its macros. */
export async function readProgram(): Promise<Program> {
  return {
    runtime: pinnedRuntime(),
    flags: [...BUILD_FLAGS, ...ISOLATING_FLAGS],
    sources: await programSources(),
    bytecodeOrder: readFileSync(BYTECODE_ORDER, "utf8"),
  };
}

/** Compiles the binary to `out`, for a platform such as linux-arm64. Only another machine's platform needs a download. */
export async function build(program: Program, out: string, platform?: string): Promise<void> {
  if (platform === undefined || platform === ownPlatform().replace("-glibc", "")) return compileProgram(program, out);
  const runtime = join(root, `node_modules/.cache/runtimes/bun-${program.runtime.version}-${platform}`);
  await fetchRuntime(program.runtime, platform, runtime);
  await compileProgram(program, out, { platform, runtime });
}

function pinnedRuntime(): RuntimePin {
  const { packages } = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8"));
  const { version, optionalDependencies } = packages["node_modules/bun"];
  const hashes = Object.keys(optionalDependencies)
    .map((name) => [name.replace("@oven/bun-", ""), packages[`node_modules/${name}`].integrity]);
  return { version, integrity: Object.fromEntries(hashes) };
}

if (import.meta.main) {
  const [out, target] = process.argv.slice(2);
  if (out === undefined) throw new Error("usage: bun scripts/build.ts OUT [TARGET]");
  const started = performance.now();
  await build(await readProgram(), out, target?.replace(/^bun-/, ""));
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  console.error(`built ${out}: ${(statSync(out).size / 2 ** 20).toFixed(0)} MiB in ${seconds} s`);
}
