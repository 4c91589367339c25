import { afterAll, beforeAll } from "bun:test";
import { readFileSync, rmSync } from "node:fs";
import { orElse, succeeds } from "../../../lib/base/mod.ts";
import { namesIfReadable } from "../../../lib/host/sys/mod.ts";

/** Removes the files that the killed PostgreSQL servers of this test file leave in /dev/shm. */
export function removeSegmentsAfterAll(): void {
  let before: string[] = [];
  beforeAll(() => void (before = segments()));
  afterAll(() => {
    const pids = namesIfReadable("/proc").filter((name) => /^\d+$/.test(name));
    const mappings = pids.map((pid) => orElse(() => readFileSync(`/proc/${pid}/maps`, "utf8"), "")).join();
    // Another server may have started meanwhile, also as another user.
    const left = segments().filter((path) => !before.includes(path) && !mappings.includes(path));
    for (const path of left) succeeds(() => rmSync(path));
  });
}

function segments(): string[] {
  return namesIfReadable("/dev/shm").filter((name) => name.startsWith("PostgreSQL.")).map((name) => `/dev/shm/${name}`);
}
