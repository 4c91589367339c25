import { expect, test } from "bun:test";
import { MIB } from "../../base/mod.ts";
import { thrownBy } from "../../base/testing/mod.ts";
import type { EventHost } from "./driver_interfaces.ts";
import { JobTracker } from "./job_tracker.ts";
import { PublisherQuota } from "./publisher_quota.ts";

test("a service fills nine tenths of the bytes that others leave, and gets them back as its events end", () => {
  const journal = { write: (_: unknown, then?: () => void) => then?.(), flushSoon() {} };
  const tracker = new JobTracker({ journal, wallMs: () => 0 } as unknown as EventHost, []);
  const event = {
    publishedAtMs: 0,
    payload: new Uint8Array(MIB),
    jobs: [{ handler: "h", key: null, keyRule: "" }],
    isRevived: false,
  };
  let ids = 0;
  const fill = (publisher: string): number => {
    let count = 0;
    const refusal = thrownBy(() => {
      for (; count <= 1024; count++) tracker.add({ ...event, id: `id-${ids++}`, publisher }, () => {});
    });
    expect(refusal).toMatchObject({ code: "RESOURCE_EXHAUSTED", retryable: true });
    return count;
  };
  expect([fill("greedy"), fill("other")]).toEqual([921, 92]);
  for (const job of tracker.backlogs.get("h")!.jobs) tracker.giveUp(job, "UNKNOWN", "");
  expect(fill("greedy")).toBe(921);
});

test("the same share holds for the number of events", () => {
  const shares = new PublisherQuota();
  for (let sequence = 0; sequence < 9; sequence++) shares.add("s", { sequence, id: "", publishedAtMs: 0, bytes: 1 });
  expect(() => shares.assertHeadroom("s", 1, { events: 99_999, bytes: 9 })).toThrow("9 events of 0 MiB from s");
  shares.assertHeadroom("s", 1, { events: 99_990, bytes: 9 });
});
