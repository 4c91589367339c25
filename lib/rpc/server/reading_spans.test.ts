import { expect, test } from "bun:test";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { finishSchema } from "../../schema/mod.ts";
import { createClient, createServer } from "../mod.ts";

async function readAs(isSandboxed: boolean): Promise<unknown> {
  const schema = finishSchema({ name: "shop", methods: {}, types: {} });
  const originOf = () => ({ pid: 1, isSandboxed, service: () => "shop" });
  const [there, here] = memoryLinks();
  createServer({ schema, handlers: {}, instance: "shop", originOf }).accept(there);
  const client = createClient(here);
  return await client.spans(undefined).finally(() => client.close());
}

test("only a process outside of a sandbox may read spans", async () => {
  expect(await readAs(false)).toBeArray();
  await expect(readAs(true)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});
