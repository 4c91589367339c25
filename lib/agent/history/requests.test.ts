import { expect, test } from "bun:test";
import type { DataTransferApi } from "../../service/agent_api/mod.ts";
import { type Change, recordingRequests } from "./requests.ts";

test("a restore is recorded before its stream answers", async () => {
  async function* fn(): AsyncGenerator<{ time: Date }> {
    yield { time: new Date("2026-03-01T10:42Z") };
  }
  const changes: Change[] = [];
  const agent = recordingRequests({ restoreData: { fn } }, (change) => changes.push(change)) as DataTransferApi;
  await agent.restoreData("orders").next();
  expect(changes).toEqual([
    { kind: "change", service: "orders", text: "its data was restored to 2026-03-01T10:42:00.000Z" },
  ]);
});
