/** @network Bun downloads its arm64 runtime from npm. */
import { afterEach, expect } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { soakSize } from "../../../lib/base/testing/mod.ts";
import type { RingRun } from "../../../lib/shm/testing/ring_process.ts";
import { EMULATOR, testEmulated } from "./emulator.ts";

const ROOT = join(import.meta.dir, "../../..");
const RECORDS = soakSize(30_000, 300_000);

const folders: string[] = [];
afterEach(() => folders.splice(0).forEach((folder) => rmSync(folder, { recursive: true, force: true })));

// The emulator runs ARM's instructions, but not its weaker order of memory: lib/shm says what relies on Atomics for that.
testEmulated(
  "two arm64 processes exchange records through shared memory, under emulation",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "cell-arm64-"));
    folders.push(folder);
    const program = join(folder, "ring_process");
    const compiled = Bun.spawnSync(
      [process.execPath, "build", "--compile", "--target=bun-linux-arm64", "lib/shm/testing/ring_process.ts"].concat([
        "--outfile",
        program,
      ]),
      { cwd: ROOT, stdout: "pipe", stderr: "pipe" },
    );
    expect(compiled.success, compiled.stderr.toString()).toBe(true);
    const near = Bun.spawn([...EMULATOR, program, String(RECORDS), "1"], {
      env: { ...process.env, RING_PROCESS_RUNNER: JSON.stringify(EMULATOR) },
      stdout: "pipe",
      stderr: "inherit",
    });
    try {
      const run: RingRun = JSON.parse(await near.stdout.text());
      expect(run).toMatchObject({ records: RECORDS, checks: RECORDS / 1_000 });
      expect(await near.exited).toBe(0);
    } finally {
      near.kill();
    }
  },
  600_000,
);
