/** @network Bun downloads its arm64 runtime from npm. */
import { expect } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EMULATOR, testEmulated } from "./emulator.ts";

const ROOT = join(import.meta.dir, "../../..");

testEmulated("arm64 computes the scores and placements of the vectors to the last bit, under emulation", () => {
  const folder = mkdtempSync(join(tmpdir(), "cell-arm64-"));
  try {
    const program = join(folder, "placement");
    const build = [
      "build",
      "--compile",
      "--target=bun-linux-arm64",
      "lib/fleet/core/testing/placement_cases.ts",
    ];
    const compiled = Bun.spawnSync([process.execPath, ...build, "--outfile", program], { cwd: ROOT });
    expect(compiled.success, compiled.stderr.toString()).toBe(true);
    const { stdout } = Bun.spawnSync([...EMULATOR, program], { stderr: "inherit" });
    const { nodes, placements, scoresDigest } = JSON.parse(readFileSync(join(ROOT, "docs/vectors/fleet.json"), "utf8"));
    expect(JSON.parse(stdout.toString())).toEqual({ nodes, placements, scoresDigest });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}, 600_000);
