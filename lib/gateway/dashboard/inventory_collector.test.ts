import { expect, test } from "bun:test";
import { CellError, MINUTE, SECOND } from "../../base/mod.ts";
import { fakeMember } from "../poller/testing/fake_node.ts";
import { type InventoryAgent, InventoryCollector } from "./inventory_collector.ts";

test("all pages share few questions, and a failed one costs only its own answer", async () => {
  const asked = { data: 0, history: 0 };
  const refused = (): Promise<never> => Promise.reject(new CellError("PERMISSION_DENIED", "this node is no manager"));
  const agent: InventoryAgent = {
    usage: refused,
    gatewayRequests: () => Promise.reject(new Error("broken")),
    publicNode: () => Promise.resolve(null),
    ownedData: () => (asked.data++, Promise.resolve([])),
    history: () => (asked.history++, Promise.resolve([])),
  };
  const lines: string[] = [];
  const collector = new InventoryCollector(
    ({ isSelf }) => isSelf ? Promise.resolve(agent) : refused(),
    (line) => lines.push(line),
  );
  const pi = fakeMember("pi");
  const vps = fakeMember("vps");
  for (let nowMs = 0; nowMs < MINUTE; nowMs += SECOND) {
    await Promise.all([collector.refresh([pi, vps], nowMs), collector.refresh([pi, vps], nowMs)]);
  }
  expect(lines).toEqual(["the dashboard lacks figures of pi: broken"]);
  expect(asked).toEqual({ data: 12, history: 4 });
  expect(collector.nodes(MINUTE)).toEqual([{ member: pi, data: [], domains: [], history: [] }, { member: vps }]);
  expect(collector.nodes(2 * MINUTE)).toBeUndefined();
});
