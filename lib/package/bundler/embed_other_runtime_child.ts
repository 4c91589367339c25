/** This file runs only at build time: it is imported as a Bun macro. */
import { join } from "node:path";

/** Bundles `other_runtime_child.ts` in a process of its own, because a macro cannot call the bundler that called it. */
export function childScript(): string {
  const entry = join(import.meta.dir, "other_runtime_child.ts");
  // The script uses no npm package, and reading the TypeScript compiler would take seconds.
  const built = Bun.spawnSync([process.execPath, "build", entry, "--target=bun", "--minify", "--packages=external"]);
  if (!built.success) throw new Error(`bundling ${entry} failed:\n${built.stderr}`);
  return built.stdout.toString();
}
