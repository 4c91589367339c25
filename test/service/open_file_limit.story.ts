import { expect, test } from "bun:test";
import { join } from "node:path";

const LIB = join(import.meta.dir, "../../lib");
const PROGRAM = `
import { openSync } from "node:fs";
import { privateMemoryBytes } from ${JSON.stringify(`${LIB}/host/sys/memory/private_memory_usage.ts`)};
import { UsageMeter } from ${JSON.stringify(`${LIB}/rpc/stats/process_usage_meter.ts`)};
try {
  for (;;) openSync("/dev/null");
} catch {
  console.log(Number.isFinite(privateMemoryBytes() + new UsageMeter().now().memory));
}`;

test("a process at its limit of open files can still report its memory", async () => {
  const child = Bun.spawn(["sh", "-c", 'ulimit -n 128 && exec "$@"', "sh", process.execPath, "-e", PROGRAM]);
  expect(await child.stdout.text()).toBe("true\n");
});
