import { expect, test } from "bun:test";
import { claimName, NUCLEUS } from "../../host/home/mod.ts";
import { finishSchema } from "../../schema/mod.ts";
import { AGENT_SCHEMA, type NodeStatus } from "../agent_api/mod.ts";
import { serve } from "../mod.ts";
import { TestHome } from "../testing/mod.ts";
import { connectToAgent } from "./connect_to_agent.ts";

/** Serves an agent of this version that has only the method `status`. */
async function agentOf(version: string): Promise<AsyncDisposable> {
  const schema = finishSchema({ ...AGENT_SCHEMA, methods: { status: AGENT_SCHEMA.methods["status"]! } });
  const status: NodeStatus = {
    node: "attic",
    pid: 1,
    version,
    home: "/home",
    startedAt: new Date(0),
    uptimeMs: 0,
    heartbeatMs: 0,
    network: { state: "on", problem: null, warning: null },
    services: [],
  };
  const handlers = { status: { fn: () => status, self: status } };
  const service = await serve(schema, handlers, await claimName(NUCLEUS), () => {});
  return { [Symbol.asyncDispose]: () => service.drain(0) };
}

test("an agent before 0.4.0 is refused by name and version, except to stop it", async () => {
  await using _home = new TestHome();
  await using _agent = await agentOf("0.3.0");
  await expect(connectToAgent()).rejects.toThrow(/^the agent of attic runs Cell 0\.3\.0, .* run cell down/);
  await using stopping = await connectToAgent({ acceptsAnyVersion: true });
  expect((await stopping.status()).version).toBe("0.3.0");
});

test("an agent of 0.4.0 serves its methods, and is named for one that it lacks", async () => {
  await using _home = new TestHome();
  await using _agent = await agentOf("0.4.0");
  await using agent = await connectToAgent();
  expect((await agent.status()).node).toBe("attic");
  await expect(agent.undoRelease("web", "0")).rejects
    .toThrow("the agent of attic runs Cell 0.4.0, which lacks undoRelease. Upgrade it first");
});
