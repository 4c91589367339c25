import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { CellError, tolerating } from "../../base/mod.ts";
import { runChild } from "../sys/mod.ts";
import type { RuntimePin } from "./runtime.ts";

/** The name of the program within an executable. Only that executable reads it, so its format has no version. */
const ASSET = "program.json.zst";
const ORDER_FILE = "bytecode.order";

/** Everything that an executable is compiled from, except the runtime. */
export interface Program {
  readonly runtime: RuntimePin;
  /** The options of `bun build`. */
  readonly flags: readonly string[];
  /** The text of main.ts and of each file that it needs, by relative path. Macros have been replaced by their values. */
  readonly sources: Readonly<Record<string, string>>;
  /** The text of scripts/bytecode.order. */
  readonly bytecodeOrder: string;
}

/** Another platform than that of this process. */
export interface CompileTarget {
  /** Such as "linux-arm64" or "linux-x64-musl". */
  readonly platform: string;
  /** The path of Bun for that platform. */
  readonly runtime: string;
}

/** Returns the packed program of this executable. Undefined when Cell runs from its sources. */
export function embeddedProgram(): Uint8Array | undefined {
  return tolerating(["ENOENT"], () => readFileSync(`/$bunfs/root/${ASSET}`));
}

/** Decodes the result of `embeddedProgram`. */
export function unpackProgram(packed: Uint8Array): Program {
  return JSON.parse(Bun.zstdDecompressSync(packed).toString());
}

/**
 * Compiles the executable `out`, and replaces an older file in one step. The same program gives the same bytes in any folder.
 * Throws INTERNAL with the compiler's output.
 */
export async function compileProgram(program: Program, out: string, target?: CompileTarget): Promise<void> {
  using cleanup = new DisposableStack();
  const temporary = (prefix: string): string =>
    cleanup.adopt(mkdtempSync(resolve(prefix)), (path) => rmSync(path, { recursive: true, force: true }));
  // `out` may lie in a node_modules, where the compiler would ignore our tsconfig.json.
  const folder = temporary(join(tmpdir(), "cell-program-"));
  layOut(program, folder);
  mkdirSync(dirname(out), { recursive: true });
  // The compiler leaves a source map for each chunk beside the executable, which has them inside.
  const built = join(temporary(join(dirname(out), ".build-")), "cell");
  const flags = [...program.flags, `--bytecode-order=${ORDER_FILE}`, `--asset=${ASSET}`, `--outfile=${built}`];
  if (target) flags.push(`--target=bun-${target.platform}`, `--compile-executable-path=${target.runtime}`);
  const { exitCode, signalCode, stderr } = await runChild(
    [process.execPath, "build", ...flags, "main.ts"],
    // The user's variables, such as NODE_ENV, would change the result.
    { cwd: folder, env: { BUN_BE_BUN: "1", TMPDIR: folder } },
  );
  if (exitCode !== 0) throw new CellError("INTERNAL", `compiling Cell: ${signalCode ?? stderr.trim()}`);
  renameSync(built, out);
}

function layOut(program: Program, folder: string): void {
  for (const [path, text] of Object.entries(program.sources)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  writeFileSync(join(folder, ORDER_FILE), program.bytecodeOrder);
  writeFileSync(join(folder, ASSET), Bun.zstdCompressSync(JSON.stringify(program)));
}
