import { expect, test } from "bun:test";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { finishSchema } from "../../schema/mod.ts";
import { createClient } from "../client/mod.ts";
import { createServer } from "./server.ts";

test.each([["shop", true], ["nucleus", false]])("a socket client of %s has to reconnect: %p", async (caller, hasTo) => {
  const server = createServer({
    schema: finishSchema({ name: "s", methods: {}, types: {} }),
    handlers: {},
    instance: "s@1",
    originOf: ({ pid }) => ({ pid, isSandboxed: false, service: () => caller }),
  });
  const [here, there] = memoryLinks();
  server.accept(Object.assign(there, { transport: "uds" }));
  const client = createClient(here, { service: "s" });
  await client.hello();
  server.reconnectSocketClients("a canary has begun");
  expect(await client.stats().then(() => false, () => true)).toBe(hasTo);
  await client.close();
});
