import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { lineOf } from "../../service/findings/mod.ts";
import {
  PORT_CLAIMS,
  portClaim,
  publishClaims,
  publishPortClaims,
  publishStatements,
  recordedClaims,
  recordedPortClaims,
  recordedStatements,
  type SiteClaim,
  SiteOwners,
} from "./mod.ts";
import { withHello } from "./testing/hello_service_fixture.ts";
import { SAMPLE_SIZE } from "./testing/sample_records.ts";
import type { SimulatedAgent } from "./testing/simulated_agent.ts";
import { SimulatedFleet } from "./testing/simulated_fleet.ts";
import { SITE_SETTINGS } from "./site_rules.ts";

const SHOP = "shop.example.com";

function claim(node: SimulatedAgent, ...claims: (Partial<SiteClaim> & { service: string })[]): void {
  const whole = claims.flatMap((one) =>
    ["", one.host ?? SHOP].map((host) => ({ path: "/", methods: "", isKept: false, ...one, host }))
  );
  publishClaims(whole, node.id, node.core.context, node.gossip.machine.clock.nowMs);
}

const ownersAt = (node: SimulatedAgent): SiteOwners => new SiteOwners(recordedClaims(node.core.context, node.id));
const hostsAt = (node: SimulatedAgent): string[] =>
  ownersAt(node).sites().map(({ service, hosts, path }) => `${service} ${hosts.join()}${path}`);

test("of two claims that raced, all nodes choose the older one, also while its node is away", () => {
  const world = new SimulatedFleet({ nodes: 3 });
  const [ann, bob, cid] = world.nodes;
  claim(bob!, { service: "shop" }, { service: "api", path: "/api" });
  world.run(1);
  claim(ann!, { service: "blog" });
  world.settle();
  const expected = [`api ${SHOP}/api`, "blog /", `shop ${SHOP}/`];
  for (const node of world.nodes) expect(hostsAt(node)).toEqual(expected);
  expect(ownersAt(ann!).losses().map(lineOf)).toEqual([`blog: it gets no requests for ${SHOP}, which belongs to shop`]);
  bob!.crash();
  world.run(60 * SECOND);
  expect(hostsAt(cid!)).toEqual(expected);
  world.expel(bob!);
  expect(hostsAt(cid!)).toEqual([`blog ${SHOP}/`]);
});

test("a service keeps its host when it moves, and a withdrawn claim frees it", () => {
  const world = new SimulatedFleet({ nodes: 3 });
  const [ann, bob, cid] = world.nodes;
  for (const [node, service] of [[ann!, "shop"], [bob!, "blog"], [cid!, "shop"]] as const) {
    claim(node, { service });
    world.settle();
  }
  claim(ann!);
  world.settle();
  expect(hostsAt(bob!)).toEqual(["blog /", `shop ${SHOP}/`]);
  claim(cid!);
  world.settle();
  expect(hostsAt(ann!)).toEqual([`blog ${SHOP}/`]);
});

test("a lost node's claim for a kept service ends when another node has the service", () => {
  const { world, holders: [lost], others: [other] } = withHello({ nodes: 2 }, { keep: 1 });
  claim(lost!, { service: "hello", isKept: true });
  world.settle();
  lost!.crash();
  expect(hostsAt(other!)).toEqual([`hello ${SHOP}/`]);
  // Without a claim, the gateway would drop the host's certificate while the other node fetches the package.
  world.until(() => {
    if (world.running("hello").length > 0) return true;
    if (
      other!.core.records.table.group("holding", "hello").every(({ body, writer }) =>
        writer !== other!.id || body.number === 0
      )
    ) {
      expect(hostsAt(other!)).toEqual([`hello ${SHOP}/`]);
    }
    return false;
  }, "the replacement");
  claim(other!, { service: "hello", host: "new.example.com", isKept: true });
  expect(hostsAt(other!)).toEqual(["hello new.example.com/"]);
});

test("a node counts only its own claims and those of its managers", () => {
  const world = new SimulatedFleet({ nodes: [{ managers: ["bob"] }, {}, {}] });
  const [ann, bob, cid] = world.nodes;
  claim(cid!, { service: "early" }, { service: "login", path: "/login" });
  world.settle();
  claim(bob!, { service: "shop" });
  claim(ann!, { service: "blog", host: "blog.example.com" });
  world.settle();
  expect(hostsAt(ann!)).toEqual(["blog blog.example.com/", `shop ${SHOP}/`]);
  expect(hostsAt(bob!)).toContain(`login ${SHOP}/login`);
});

test("no node replaces or withdraws the claim of another", () => {
  const world = new SimulatedFleet({ nodes: 3 });
  const [ann, bob, cid] = world.nodes;
  claim(ann!, { service: "shop" });
  world.settle();
  for (const { subject, body } of bob!.core.records.table.group("site", "")) {
    for (const other of [{ ...body, isWithdrawn: true }, { ...body, service: "blog" }, SAMPLE_SIZE]) {
      expect(cid!.core.records.take(bob!.core.records.draft(subject, other).bytes)).toBe("forged");
    }
  }
  expect(hostsAt(cid!)).toEqual([`shop ${SHOP}/`]);
});

test("the longest claim fits into a record", () => {
  const [node] = new SimulatedFleet({ nodes: 1 }).nodes;
  const path = "/".repeat(200);
  claim(node!, { service: "s".repeat(63), host: "h".repeat(253), path, methods: path });
  expect(ownersAt(node!).sites()).toMatchObject([{ hosts: ["h".repeat(253)], methods: path }]);
});

test("a port belongs to its oldest claim, is no site, and is free once withdrawn", () => {
  const world = new SimulatedFleet({ nodes: 2 });
  const [ann, bob] = world.nodes as [SimulatedAgent, SimulatedAgent];
  const ownersAfter = (node: SimulatedAgent, service: string, ...ports: number[]): SiteOwners => {
    const claims = ports.map((port) => ({ ...portClaim(service, port), isKept: false }));
    publishPortClaims(claims, node.core, node.gossip.machine.clock.nowMs);
    world.settle();
    return new SiteOwners(recordedPortClaims(ann.core));
  };
  ownersAfter(bob, "git", 2222);
  bob.core.extensions.write(PORT_CLAIMS, "cut-off", Uint8Array.of(1, 2));
  const owners = ownersAfter(ann, "broker", 2222, 1883);
  expect(owners.ports()).toEqual([{ port: 1883, service: "broker" }, { port: 2222, service: "git" }]);
  expect(owners.losses().map(lineOf)).toEqual(["broker: it gets no requests for port 2222, which belongs to git"]);
  expect(owners.sites()).toEqual([]);
  expect(ownersAfter(bob, "git").ports().map(({ service }) => service)).toEqual(["broker", "broker"]);
});

test("the rules of a site with the longest names fit into a record, and can be withdrawn", () => {
  const node = new SimulatedFleet({ nodes: 1 }).nodes[0]!;
  const [redirectTo = "", ...redirectFrom] = [..."abcdefghijklmnopq"].map((letter) => letter.repeat(253));
  claim(node, ...[redirectTo, ...redirectFrom].map((host) => ({ service: "web", host })));
  const rules = {
    service: "web",
    isKept: false,
    hasPassword: true,
    pageSha256: "0".repeat(64),
    redirectTo,
    redirectFrom,
  };
  publishStatements([rules], node.core);
  expect(recordedStatements(node.core)).toEqual([{ ...rules, node: node.id }]);
  publishStatements([], node.core);
  expect(recordedStatements(node.core)).toEqual([]);
});

test("settings that are longer than a record reach every node whole, or not at all", () => {
  const world = new SimulatedFleet({ nodes: 2 });
  const [ann, bob] = world.nodes as [SimulatedAgent, SimulatedAgent];
  const rules = { service: "web", isKept: false, hasPassword: false, pageSha256: "", redirectTo: "", redirectFrom: [] };
  const settingsAtBob = (): unknown => recordedStatements(bob.core)[0]?.settings;
  let before: unknown;
  for (const text of ["é".repeat(3000), "a".repeat(600), "short"]) {
    const settings = { "cell.http.later_key": text };
    publishStatements([{ ...rules, settings }], ann.core);
    world.until(() => {
      expect([before, null, settings]).toContainEqual(settingsAtBob());
      return Bun.deepEquals(settingsAtBob(), settings);
    }, "the settings have arrived");
    before = settings;
  }
  expect(ann.core.extensions.read(SITE_SETTINGS)).toHaveLength(1);
});
