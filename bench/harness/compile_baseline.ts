import { basename, join } from "node:path";
import { CellError } from "../../lib/base/mod.ts";
import { BUILD_FLAGS } from "../../scripts/build.ts";
import type { Resources } from "./resource_cleanup.ts";

/** Compiles a program of `baselines/` with the flags of `make build`; returns the executable's path. */
export function compileBaseline(name: string, resources: Resources): string {
  const directory = resources.temporaryDirectory();
  const source = join(import.meta.dir, "../baselines", name);
  const executable = join(directory, basename(name, ".ts"));
  const compiled = Bun.spawnSync([process.execPath, "build", ...BUILD_FLAGS, source, "--outfile", executable], {
    cwd: directory,
    stdout: "pipe",
    stderr: "pipe",
  });
  if (compiled.success) return executable;
  throw new CellError("INTERNAL", `compiling bench/baselines/${name} failed:\n${compiled.stdout}${compiled.stderr}`);
}
