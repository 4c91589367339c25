import { expect, test } from "bun:test";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import type { Peer } from "../../net/mod.ts";
import { createClient, createServer } from "../mod.ts";
import { UNAUTHENTICATED_MESSAGE_BYTES_MAX, UNAUTHENTICATED_REQUESTS_MAX } from "./unauthenticated_peer.ts";
import { serviceOf, STRING, unary } from "../testing/test_service.ts";

const { schema, handlers } = serviceOf({ length: unary([STRING], STRING, (text: string) => String(text.length)) });
const ANONYMOUS_PEER: Peer = { kind: "anonymous", address: "192.0.2.8:1" };

/** A client that the server takes for `peer`. */
function connectAs(peer: Peer, pinned = schema) {
  const [there, here] = memoryLinks();
  Object.defineProperty(there, "peer", { value: peer });
  createServer({ schema, handlers, instance: "test" }).accept(there);
  return createClient(here, { schema: pinned });
}

test("an unauthenticated peer learns what it has to call, and nothing of the process", async () => {
  const client = connectAs(ANONYMOUS_PEER);
  expect(await client.hello()).toEqual({
    protocol: 1,
    service: "demo",
    instance: "test",
    species: schema.species,
    positions: expect.any(String),
    pid: 0,
    uid: 0,
    startedAt: 0,
    messageBytesMax: UNAUTHENTICATED_MESSAGE_BYTES_MAX,
    connectionCallsMax: 1024,
  });
  expect((await client.servedSchema()).species).toBe(schema.species);
  expect(await client.call("length", ["four"])).toBe("4");
  await expect(client.stats()).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  await client.close();
});

test("an unauthenticated peer's schema is not read, whatever it says", async () => {
  const { schema: other } = serviceOf({
    length: unary([STRING], STRING, () => ""),
    more: unary([], STRING, () => ""),
  });
  const unauthenticated = connectAs(ANONYMOUS_PEER, other);
  await expect(unauthenticated.call("length", ["four"])).rejects.toMatchObject({
    code: "PERMISSION_DENIED",
    data: { started: false },
  });
  const known = connectAs({ kind: "process", pid: 1, uid: 0 }, other);
  expect(await known.call("length", ["four"])).toBe("4");
  await Promise.all([unauthenticated.close(), known.close()]);
});

test("an unauthenticated peer's message is small", async () => {
  const client = connectAs(ANONYMOUS_PEER);
  // The client does not know the limit before it has asked: then it is the server that refuses.
  const tooLong = client.call("length", ["x".repeat(UNAUTHENTICATED_MESSAGE_BYTES_MAX)]);
  await expect(tooLong).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  expect(await client.call("length", ["x".repeat(UNAUTHENTICATED_MESSAGE_BYTES_MAX / 2)])).toBe("2048");
  await client.close();
});

test("an unauthenticated peer that goes on asking is sent away, and others are not", async () => {
  const unauthenticated = connectAs(ANONYMOUS_PEER);
  const known = connectAs({ kind: "process", pid: 1, uid: 0 });
  // The first request is the client's hello.
  for (let count = 1; count < UNAUTHENTICATED_REQUESTS_MAX; count++) {
    expect(await unauthenticated.call("length", [""])).toBe("0");
  }
  await expect(unauthenticated.call("length", [""])).rejects.toThrow(
    `at most ${UNAUTHENTICATED_REQUESTS_MAX} requests`,
  );
  await unauthenticated.closed;
  for (let count = 0; count < 10 * UNAUTHENTICATED_REQUESTS_MAX; count++) await known.call("length", [""]);
  await known.close();
});
