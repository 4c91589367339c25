import { expect, test } from "bun:test";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { AGENT_SCHEMA } from "../../service/agent_api/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import { PeerAgentAdapter } from "./peer_agent_adapter.ts";

/** An agent whose methods tell that they were called. */
function world() {
  const called: string[] = [];
  const part = Object.fromEntries(
    Object.keys(AGENT_SCHEMA.methods).map((name) => [name, () => {
      called.push(name);
      return Promise.reject(new Error(`${name} was called`));
    }]),
  );
  const node = new PeerAgentAdapter(undefined as never, { handlers: () => [part], onRecord: () => {}, log: () => {} });
  const [there, here] = memoryLinks();
  node.acceptAgent(there);
  return { called, client: createClient(here, { schema: AGENT_SCHEMA, service: "nucleus" }) };
}

test("a command at another node gets what is meant for it, and not what is this node's processes' own", async () => {
  const { called, client } = world();
  await expect(client.call("leave", [])).rejects.toThrow("only this node's own processes may");
  const own = { lookup: ["hello"], services: [] };
  const membership = { join: [], leave: [] };
  for (const [method, args] of Object.entries({ ...own, ...membership })) {
    await expect(client.call(method, args), method).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  }
  expect(called).toEqual([]);
  await expect(client.call("status", [])).rejects.toThrow("status was called");
  await client.close();
});
