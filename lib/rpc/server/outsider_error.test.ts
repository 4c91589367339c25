import { expect, test } from "bun:test";
import { ANYONE, CellError, unserved } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { createClient, createServer, currentActiveCall, type RpcClient } from "../mod.ts";
import { NUMBER, serviceOf, unary } from "../testing/test_service.ts";

const NAMES = { cluster: "far", node: "n", nodeName: "n", address: "192.0.2.1:9", instance: "trader@1" };
const FOREIGN: Peer = { kind: "instance", ...NAMES, clusterKey: "ed25519:00", service: "trader@ed25519:00" };

function throwing(error: Error): ReturnType<typeof unary> {
  return unary([], NUMBER, () => Promise.reject(error));
}

/** A client of a service whose methods fail, and that service's log by request id. */
function failingService(caller: "member" | "stranger" | "foreign"): { client: RpcClient; log: Map<unknown, string> } {
  const log = new Map<unknown, string>();
  const { schema, handlers } = serviceOf({
    query: throwing(new Error("no such table: hush")),
    mistyped: unary([], NUMBER, () => "hush"),
    nested: throwing(unserved(new CellError("FAILED_PRECONDITION", "bank@1 on hush keeps crashing"), "bank")),
    planned: throwing(new CellError("INTERNAL", "the oven is cold", { data: 7 })),
    onPaid: unary([], NUMBER, () => 1),
  });
  const server = createServer({
    schema,
    handlers: { ...handlers, onPaid: { ...handlers["onPaid"]!, options: { keyOf: () => undefined } } },
    instance: "shop@1",
    log: ({ level, message }) => level === "debug" || log.set(currentActiveCall()?.requestId, message),
  });
  const [here, there] = memoryLinks();
  server.accept(caller === "foreign" ? Object.assign(there, { peer: FOREIGN }) : there);
  return { client: createClient(here, caller === "stranger" ? { callerService: ANYONE } : {}), log };
}

test.each(["stranger", "foreign"] as const)("a %s caller gets an id in place of an unplanned error", async (caller) => {
  const { client, log } = failingService(caller);
  for (const method of ["query", "mistyped", "nested"]) {
    const { message, data } = await rejection(client.call(method, [])) as CellError;
    const { request } = data as { request: string };
    expect(message).not.toContain("hush");
    expect(message).toContain(request);
    expect(log.get(request)).toContain(`${method} failed`);
  }
  expect(await rejection(client.call("planned", []))).toMatchObject({ message: "the oven is cold", data: 7 });
  await client.close();
});

test("a member of the cluster reads every error", async () => {
  const { client } = failingService("member");
  expect(await rejection(client.call("query", []))).toMatchObject({ message: "no such table: hush" });
  await client.close();
});

test("neither another cluster nor a site's visitor runs a handler", async () => {
  const foreign = failingService("foreign").client;
  const member = failingService("member").client;
  const refused = { code: "PERMISSION_DENIED" };
  expect(await rejection(foreign.call("onPaid", []))).toMatchObject(refused);
  expect(await rejection(member.call("onPaid", [], { http: Buffer.from("{}") }))).toMatchObject(refused);
  expect(await member.call("onPaid", [])).toBe(1);
  await Promise.all([foreign.close(), member.close()]);
});
