import { expect, test } from "bun:test";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { CellError } from "../../base/mod.ts";
import type { Endpoint } from "../../rpc/routing/mod.ts";
import { DEFAULT_LIMITS } from "../../rpc/mod.ts";
import { RawPeer } from "../../rpc/testing/raw_peer.ts";
import { until } from "../../rpc/testing/test_service.ts";
import { Kind } from "../../net/wire/mod.ts";
import { bestFirst } from "./best_instance.ts";
import { Bridge } from "./bridge.ts";

function endpoint(id: string, fields: Partial<Endpoint> = {}): Endpoint {
  const dial = () => Promise.reject(new CellError("UNAVAILABLE", `${id} does not answer`));
  return { id, species: "old", release: 1, distance: 1, dial, ...fields };
}

/** A bridge for the service shop, to instances that the test may change. */
function bridgeTo(instances: Endpoint[]) {
  let onChange = (): void => {};
  const bridge = new Bridge({ caller: "shop", service: "hello", species: undefined }, {
    list: () => Promise.resolve(instances),
    find: () => Promise.resolve(instances),
    onChange: (listener) => void (onChange = listener),
  });
  const connect = (caller = "shop"): RawPeer => {
    const [clientEnd, toClient] = memoryLinks();
    void bridge.serve(toClient, caller);
    return new RawPeer(clientEnd);
  };
  return { bridge, connect, change: () => onChange() };
}

test("instances are tried by species, then health, then distance", () => {
  const instances = [
    endpoint("far", { distance: 3 }),
    endpoint("newer", { species: "new", release: 2, distance: 2 }),
    endpoint("silent", { isSilent: true }),
    endpoint("degraded", { health: "degraded", distance: 2 }),
    endpoint("near"),
  ];
  const order = (species?: string) => bestFirst(instances, species).map(({ id }) => id);
  expect(order("old")).toEqual(["near", "far", "silent", "degraded", "newer"]);
  expect(order()[0]).toBe("newer");
  expect(order("gone")[0]).toBe("newer");
});

test("a client gets the next instance when the nearest fails, and the instance is pinged when its node falls silent", async () => {
  const [toInstance, instanceEnd] = memoryLinks();
  const instance = new RawPeer(instanceEnd);
  const far = endpoint("far", { distance: 2, dial: () => Promise.resolve(toInstance) });
  const instances = [endpoint("near"), far];
  const { bridge, connect, change } = bridgeTo(instances);
  const client = connect();
  client.request(1, 0xffff, "0000000000000000", []);
  await instance.frame(Kind.request, 1);
  instances[1] = { ...far, isSilent: true };
  change();
  await instance.frame(Kind.ping, 0);
  client.link.close();
  await until(() => instance.closed && bridge.clients === 0);
});

test("a client is told why no instance was reached, and whether to try again", async () => {
  const unreached = bridgeTo([endpoint("near")]).connect();
  expect(await unreached.goaway()).toEqual({ reason: "draining", message: "near does not answer" });
  expect(unreached.closed).toBe(false);
  unreached.request(1, 0xffff, "0000000000000000", []);
  await until(() => unreached.closed);
  const dial = () => Promise.reject(new CellError("UNAUTHENTICATED", "this node was removed"));
  const refused = bridgeTo([endpoint("near", { dial })]).connect();
  expect(await refused.goaway()).toEqual({ reason: "permission", message: "this node was removed" });
});

test("a bridge refuses the processes of other services, and clients beyond its limit", async () => {
  const { connect } = bridgeTo([endpoint("hanging", { dial: () => new Promise(() => {}) })]);
  expect(await connect("cell").goaway()).toMatchObject({ reason: "permission" });
  for (let count = 0; count < DEFAULT_LIMITS.connectionsMax; count++) connect();
  expect(await connect().goaway()).toMatchObject({ reason: "limit" });
});
