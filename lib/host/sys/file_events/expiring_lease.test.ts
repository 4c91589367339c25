import { expect, test } from "bun:test";
import { closeSync, constants, mkdtempSync, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { holdsWithin, MINUTE, SECOND, succeeds } from "../../../base/mod.ts";
import { ExpiringLease } from "./expiring_lease.ts";

test.skipIf(process.platform !== "linux")("a lease begins after the last writer, and disposing ends it", async () => {
  using undo = new DisposableStack();
  const folder = undo.adopt(mkdtempSync(join(tmpdir(), "cell-lease-")), (path) => rmSync(path, { recursive: true }));
  const path = join(folder, "file");
  const opens = (): boolean => succeeds(() => closeSync(openSync(path, constants.O_RDWR | constants.O_NONBLOCK)));
  const writer = openSync(path, "w");
  {
    using lease = new ExpiringLease(openSync(path, "r"), MINUTE);
    expect(lease.tryTake()).toBe(false);
    closeSync(writer);
    expect(await holdsWithin(20 * SECOND, () => lease.tryTake())).toBe(true);
    expect(opens()).toBe(false);
  }
  expect(await holdsWithin(20 * SECOND, opens)).toBe(true);
});
