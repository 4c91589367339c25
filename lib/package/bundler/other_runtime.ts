import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { makeTemporaryFolder, removedAtEnd, runChild } from "../../host/sys/mod.ts";
import { childScript } from "./embed_other_runtime_child.ts" with { type: "macro" };
import type { BundlerOutput, BundlerResult, BundlerRun } from "./run_bundler.ts";

/** A result as JSON, with the bytes in base64. */
interface PrintedResult extends Omit<BundlerResult, "outputs"> {
  readonly outputs: readonly (Omit<BundlerOutput, "bytes"> & { readonly bytes: string })[];
}

/** Runs the bundler of another Bun executable, without macros. Throws ABORTED if that process fails. */
export async function runInOtherRuntime(runtime: string, run: BundlerRun): Promise<BundlerResult> {
  // Start in an empty folder, because Bun runs the scripts that a bunfig.toml in its working folder names.
  const folder = makeTemporaryFolder("cell-bundler-");
  using _ = removedAtEnd(folder);
  writeFileSync(join(folder, "bundler.mjs"), childScript());
  const stdin = Buffer.from(JSON.stringify({ run, cwd: process.cwd() }));
  const child = await runChild([runtime, "--no-install", "./bundler.mjs"], { cwd: folder, stdin });
  if (child.exitCode !== 0) throw new CellError("ABORTED", `bundling with ${runtime}: ${child.stderr.trim()}`);
  const { outputs, ...rest }: PrintedResult = JSON.parse(child.stdout);
  return { ...rest, outputs: outputs.map((output) => ({ ...output, bytes: Uint8Array.fromBase64(output.bytes) })) };
}
