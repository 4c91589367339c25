import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { home } from "../../host/home/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { diskFindings } from "./disk_findings.ts";

test.skipIf(process.platform !== "linux")("a file system that does not tell its size is no problem", async () => {
  await using _home = new TestHome();
  mkdirSync(home());
  // Network and FUSE file systems without a size report zeros, as /proc does.
  symlinkSync("/proc", join(home(), "data"));
  expect(diskFindings()).toEqual([]);
});
