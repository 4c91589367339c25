import { expect, test } from "bun:test";
import { seededRandom } from "../../base/mod.ts";
import { DnsZone } from "./dns_zone.ts";
import { type FakeNode, listed } from "./testing/cluster_states.ts";
import { type Answer, RCODE, TYPE } from "../../net/dns/mod.ts";

const NODES: FakeNode[] = [
  { name: "pi", runs: ["hello", "shop"] },
  { name: "Rack.Two", address: "[2001:db8::2]:9043", region: "US", runs: ["hello"] },
  { name: "sick", runs: [{ service: "hello", health: "degraded" }, { service: "slow", health: "degraded" }] },
  { name: "named", address: "vps.example.com:9043", runs: ["far", { service: "dead", health: "down" }] },
];

function textOf(record: Answer): string {
  const data = "address" in record ? record.address : "target" in record ? record.target.join(".") : "";
  return [record.type, data, ...record.additional?.map(textOf) ?? []].join(" ").trim();
}

/** The records, sorted; else the response code. */
function ask(name: string, type: keyof typeof TYPE, nodes = NODES): string[] | string {
  const zone = new DnsZone(listed(nodes), 1, seededRandom(1));
  const { rcode, answers = [], authority } = zone.answer({ name: name.split("."), type: TYPE[type], class: 1 });
  expect(authority?.type).toBe(answers.length === 0 && rcode !== RCODE.REFUSED ? "SOA" : undefined);
  return rcode === RCODE.NOERROR ? answers.map(textOf).sort() : Object.entries(RCODE).find(([, n]) => n === rcode)![0];
}

const SRV = ["SRV pi.node.cell A 192.0.2.1", "SRV rack.two.node.cell AAAA 2001:db8::2"];

test.each<[string, keyof typeof TYPE, string[] | string]>([
  ["hello.service.cell", "A", ["A 192.0.2.1"]],
  ["hello.service.cell", "AAAA", ["AAAA 2001:db8::2"]],
  ["hello.service.cell", "ANY", ["A 192.0.2.1", "AAAA 2001:db8::2"]],
  ["hello.service.cell", "SRV", SRV],
  ["_hello._tcp.service.cell", "SRV", SRV],
  ["_HeLLo._TCP.Service.CELL", "SRV", SRV],
  ["_shop._tcp.service.dc1.consul", "SRV", ["SRV pi.node.consul A 192.0.2.1"]],
  ["region-us.hello.service.cell", "SRV", [SRV[1]!]],
  ["_hello._region-eu.service.cell", "SRV", [SRV[0]!]],
  ["slow.service.cell", "A", ["A 192.0.2.3"]],
  ["far.service.cell", "A", ["CNAME vps.example.com"]],
  ["far.service.cell", "SRV", ["SRV vps.example.com"]],
  ["pi.node.consul", "A", ["A 192.0.2.1"]],
  ["rack.two.node.cell", "AAAA", ["AAAA 2001:db8::2"]],
  [`${"1".padStart(32, "0")}.node.cell`, "A", ["A 192.0.2.1"]],
  ["cell", "SOA", ["SOA"]],
  ["cell", "NS", ["NS pi.node.cell A 192.0.2.1"]],
  ["shop.service.cell", "AAAA", []],
  ["service.cell", "A", []],
  ["_tcp.service.cell", "A", []],
  ["two.node.cell", "A", []],
  ["dc1.consul", "A", []],
  ["dead.service.cell", "A", "NXDOMAIN"],
  ["nobody.service.cell", "SRV", "NXDOMAIN"],
  ["constructor.service.cell", "A", "NXDOMAIN"],
  ["_hello._udp.service.cell", "SRV", "NXDOMAIN"],
  ["hello.service.dc2.consul", "A", "NXDOMAIN"],
  ["nobody.node.cell", "A", "NXDOMAIN"],
  ["hello.cell", "A", "NXDOMAIN"],
  ["example.com", "A", "REFUSED"],
  ["cell.example.com", "A", "REFUSED"],
  ["cell", "AXFR", "REFUSED"],
])("%s %s", (name, type, expected) => expect(ask(name, type)).toEqual(expected));

test("a node goes by its id if DNS cannot spell its name or tell it from another", () => {
  const nodes = ["a..b", "pi", "PI"].map((name) => ({ name, runs: ["hello"] }));
  const targets = [1, 2, 3].map((n) => `SRV ${String(n).padStart(32, "0")}.node.cell A 192.0.2.${n}`);
  expect(ask("hello.service.cell", "SRV", nodes)).toEqual(targets);
});

test("each gateway comes first about equally often", () => {
  const zone = new DnsZone(listed(["a", "b", "c"].map((name) => ({ name, runs: ["hello"] }))), 1, seededRandom(1));
  const first = () => textOf(zone.answer({ name: ["hello", "service", "cell"], type: TYPE.A, class: 1 }).answers![0]!);
  const counts = [...Map.groupBy(Array.from({ length: 900 }, first), String).values()].map(({ length }) => length);
  expect(counts.map((count) => Math.round(count / 100))).toEqual([3, 3, 3]);
});
