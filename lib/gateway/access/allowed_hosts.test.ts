import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import type { ClusterState } from "../cluster/mod.ts";
import { AllowedHosts } from "./allowed_hosts.ts";

let folder: string;
beforeEach(() => void (folder = mkdtempSync(`${tmpdir()}/cell-hosts-`)));
afterEach(() => rmSync(folder, { recursive: true }));

/** The hosts of a gateway that has just started on the node `shop`. */
function started({ running = [] as string[], stopped = [] as string[] } = {}): AllowedHosts {
  const state = { self: { name: "shop", address: "first.example.com:9043" }, stopped } as unknown as ClusterState;
  const options = { listed: ["api"], addresses: ["Second.example.com."], folder };
  const hosts = new AllowedHosts(options, { state }, { names: new Set(running) });
  hosts.cedeNames();
  return hosts;
}

test.each(["shop", "api"])("%s names the gateway until a service has that name, and never again", (name) => {
  expect(started().serviceIn(name, false)).toBeUndefined();
  expect(started({ running: [name] }).serviceIn(name, false)).toBe(name);
  expect(started().serviceIn(`${name}:8080`, false)).toBe(name);
  expect(started().serviceIn("shop.node.cell", false)).toBeUndefined();
});

test("a stopped service keeps its Host", () => {
  const hosts = started({ stopped: ["shop", "pay"] });
  expect([hosts.serviceIn("shop", false), hosts.serviceIn("pay", false)]).toEqual(["shop", "pay"]);
});

test("every name that DNS has for a service names this service", () => {
  for (
    const host of [
      "pay.service.cell",
      "zone-a.pay.service.dc1.consul",
      "_pay._tcp.service.cell",
      "_pay._zone-a.service.cell",
    ]
  ) {
    expect(started().serviceIn(host, false), host).toBe("pay");
  }
  for (const host of ["zone-a.cell.service.cell", "_cell._tcp.service.cell", "pay.service.node.cell"]) {
    expect(started().serviceIn(host, false), host).toBeUndefined();
  }
});

test("the node's addresses name a listener that asks for tokens; another one advises tokens first", () => {
  for (const host of ["first.example.com:8080", "second.example.com"]) {
    expect(started().serviceIn(host, true), host).toBeUndefined();
    expect(() => started().serviceIn(host, false), host).toThrow("it needs tokens = true");
  }
});
