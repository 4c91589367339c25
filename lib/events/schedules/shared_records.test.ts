import { expect, test } from "bun:test";
import { join } from "node:path";
import { Notifier } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { TestMembers } from "../../store/testing/mod.ts";
import { HandlerRegistry } from "../core/mod.ts";
import type { EventCluster } from "../peers/mod.ts";
import type { ScheduleRecord } from "../schedule_core/mod.ts";
import { ScheduleFile } from "./schedule_file.ts";
import { SharedRecords } from "./shared_records.ts";

const HANDLER = "cron shop.report";
const KEY = "cell/exactly-one/shop/schedules/report";
const RECORD: ScheduleRecord = { rule: "", covered: [], runs: [], last: null };

test("one of two readers swaps a record in the store, and none brings back that of a removed schedule", async () => {
  await using members = await TestMembers.start(1);
  const store = await members.connect();
  const cluster: EventCluster = { name: () => "ann", link: () => "alone", changed: new Notifier() };
  const file = new ScheduleFile(join(home(), "schedules"), expect.unreachable);
  const records = new SharedRecords("ann", cluster, new HandlerRegistry([], () => ({})), file);
  const [first, second] = await Promise.all([records.read(HANDLER), records.read(HANDLER)]);
  expect([await first.swap(RECORD), await second.swap(RECORD)]).toEqual([true, false]);
  expect(await store.call("read", [{ key: KEY }])).toMatchObject({
    value: JSON.stringify({ handler: HANDLER, version: 1, isInStore: true, record: RECORD }),
  });

  await records.delete(HANDLER);
  records.close();
  expect(await second.swap(RECORD)).toBe(false);
  expect(await store.call("read", [{ key: KEY }])).toBeNull();
});
