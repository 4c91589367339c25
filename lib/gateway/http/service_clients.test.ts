import { expect, test } from "bun:test";
import { TestHome } from "../../service/testing/mod.ts";
import { OPEN_GRANT } from "../access/request_permissions.ts";
import { SEARCHES_MAX, ServiceClients, STREAMS_MAX, STREAMS_PER_GRANT_MAX } from "./service_clients.ts";

function clientsOf(...names: string[]): ServiceClients {
  return new ServiceClients({ name: "gateway", view: {} as never, services: { names: new Set(names) } });
}

test("streams are bounded for each token and in all, and no connection gets more than it carries", async () => {
  await using _home = new TestHome();
  const clients = clientsOf();
  const first = { ...OPEN_GRANT };
  const second = { ...OPEN_GRANT };
  const third = { ...OPEN_GRANT };
  const places = Array.from({ length: STREAMS_PER_GRANT_MAX }, () => clients.slotForStream("shop", first));
  expect(() => clients.slotForStream("shop", first)).toThrow("too many streams");
  while (places.length < STREAMS_MAX) places.push(clients.slotForStream("shop", second));
  expect(() => clients.slotForStream("shop", third)).toThrow("too many streams");
  const byClient = Map.groupBy(places, ({ client }) => client);
  expect(Math.max(...byClient.values().map(({ length }) => length))).toBeLessThan(1024);
  expect(byClient.has(clients.clientOf("shop"))).toBe(false);
  places[0]!.release();
  expect(clients.slotForStream("shop", third).client).toBe(places[0]!.client);
  await clients.close();
});

test("unknown names get NOT_FOUND, also beyond the bound on searches, and hints name only what the token may call", async () => {
  await using _home = new TestHome();
  const clients = clientsOf("shop-a", "shop-b");
  const grant = { ...OPEN_GRANT, mayCall: (service: string) => service !== "shop-b" };
  const asked = Array.from(
    { length: SEARCHES_MAX + 4 },
    (_, n) => clients.schemaOf(`shop-${n}`, grant).catch((error) => error),
  );
  const errors = await Promise.all(asked);
  expect(new Set(errors.map(({ code }) => code))).toEqual(new Set(["NOT_FOUND"]));
  expect(errors[0].message).toBe('there is no service "shop-0". Did you mean shop-a?');
  await clients.close();
});
