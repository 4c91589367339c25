import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { type ClusterState, UserServices } from "../cluster/mod.ts";
import { AllowedHosts } from "./allowed_hosts.ts";

let folder: string;
beforeEach(() => void (folder = mkdtempSync(`${tmpdir()}/cell-hosts-`)));
afterEach(() => rmSync(folder, { recursive: true }));

/** The hosts of a gateway that has just started on the node `shop`. */
async function started(
  { running = [] as string[], stopped = [] as string[], awaitsSites = false } = {},
): Promise<AllowedHosts> {
  const self = { name: "shop", address: "first.example.com:9043" };
  const state = { self, instances: [], deployed: running, stopped } as unknown as ClusterState;
  const options = { listed: ["api", "gateway"], addresses: ["Second.example.com."], folder };
  const hosts = new AllowedHosts(
    options,
    { state, feed: { awaitsSites } },
    await UserServices.of({ state }, [], "gateway"),
  );
  hosts.cedeNames();
  return hosts;
}

test.each(["shop", "api"])("%s names the gateway until a service has that name, and never again", async (name) => {
  expect((await started()).serviceIn(name, false)).toBeUndefined();
  expect((await started({ running: [name] })).serviceIn(name, false)).toBe(name);
  expect((await started()).serviceIn(`${name}:8080`, false)).toBe(name);
  expect((await started()).serviceIn("shop.node.cell", false)).toBeUndefined();
});

test("a stopped service keeps its Host", async () => {
  const hosts = await started({ stopped: ["shop", "pay"] });
  expect([hosts.serviceIn("shop", false), hosts.serviceIn("pay", false)]).toEqual(["shop", "pay"]);
});

test("a stopped role does not take a name from the gateway", async () => {
  expect((await started({ stopped: ["gateway"] })).serviceIn("gateway", false)).toBeUndefined();
});

test("every name that DNS has for a service names this service", async () => {
  for (
    const host of [
      "pay.service.cell",
      "zone-a.pay.service.dc1.consul",
      "_pay._tcp.service.cell",
      "_pay._zone-a.service.cell",
    ]
  ) {
    expect((await started()).serviceIn(host, false), host).toBe("pay");
  }
  for (const host of ["zone-a.cell.service.cell", "_cell._tcp.service.cell", "pay.service.node.cell"]) {
    expect((await started()).serviceIn(host, false), host).toBeUndefined();
  }
});

test("the node's addresses name a listener that asks for tokens; another one advises tokens first", async () => {
  const hosts = await started();
  for (const host of ["first.example.com:8080", "second.example.com"]) {
    expect(hosts.serviceIn(host, true), host).toBeUndefined();
    expect(() => hosts.serviceIn(host, false), host).toThrow("it needs tokens = true");
  }
});

test("an unknown Host is an outage while the agent has not listed the sites", async () => {
  const hosts = await started({ awaitsSites: true });
  expect(() => hosts.serviceIn("shop.example.com", false)).toThrow(expect.objectContaining({ code: "UNAVAILABLE" }));
  expect(hosts.serviceIn("localhost", false)).toBeUndefined();
});
