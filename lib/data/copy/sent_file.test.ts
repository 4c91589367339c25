import { expect, spyOn, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Capture } from "../capture/mod.ts";
import type { OwnerRecord, ReplicaPorts } from "../replication/mod.ts";
import { BatchCounters, beginLog, isUnsent } from "../replication/sent_log.ts";
import { SentFile } from "./sent_file.ts";

test("a batch is logged after a trim that reached the file but failed", async () => {
  using cleanup = new DisposableStack();
  const folder = cleanup.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (path) => rmSync(path, { recursive: true }));
  const sent = new SentFile(join(folder, "sent"));
  const ports: object = { disk: { sent }, randomId: () => "12345678" };
  const capture = { syncToDisk: () => Promise.resolve() } as Capture;
  const record = { epoch: 1 } as OwnerRecord;
  await beginLog(ports as ReplicaPorts, { record, revision: 1 });
  const counters = new BatchCounters(ports as ReplicaPorts, capture, record);
  {
    await using file = await open(sent.path);
    using _sync = spyOn(Object.getPrototypeOf(file), "datasync").mockRejectedValue(new Error("EIO"));
    await counters.trimLog();
  }
  const { counter, log } = counters.next(record, 5);
  await log();
  expect(isUnsent(new SentFile(sent.path), { epoch: 1, counter, checksum: "" })).toBe(false);
});
