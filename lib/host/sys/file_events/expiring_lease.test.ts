import { expect, test } from "bun:test";
import { closeSync, constants, mkdtempSync, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { holdsWithin, MINUTE, SECOND, succeeds } from "../../../base/mod.ts";
import { ExpiringLease } from "./expiring_lease.ts";
import { tryLeaseShared } from "./other_writers.ts";

test.skipIf(process.platform !== "linux")("a lease begins after the last writer, and disposing ends it", async () => {
  using undo = new DisposableStack();
  const folder = undo.adopt(mkdtempSync(join(tmpdir(), "cell-lease-")), (path) => rmSync(path, { recursive: true }));
  const path = join(folder, "file");
  const opens = (): boolean => succeeds(() => closeSync(openSync(path, constants.O_RDWR | constants.O_NONBLOCK)));
  const writer = openSync(path, "w");
  {
    const fd = openSync(path, "r");
    expect(tryLeaseShared(fd)).toBe(false);
    closeSync(writer);
    expect(await holdsWithin(20 * SECOND, () => tryLeaseShared(fd))).toBe(true);
    using _lease = new ExpiringLease(fd, MINUTE);
    expect(opens()).toBe(false);
  }
  expect(await holdsWithin(20 * SECOND, opens)).toBe(true);
});
