import { expect, test } from "bun:test";
import { ClusterNode } from "../harness/mod.ts";
import { TestGateway } from "./test_gateway.ts";

test("a gateway serves without an agent, and ends at SIGTERM", async () => {
  await using node = new ClusterNode("pi");
  const gateway = await TestGateway.start(node);
  expect((await gateway.fetch("/healthz")).status).toBe(200);
  gateway.running.signal("SIGTERM");
  expect(await gateway.running.exited()).toBe(0);
});
