import { expect, test } from "bun:test";
import { seededRandom } from "../../base/mod.ts";
import { decodeKrpc, DhtNode, encodeQuery, findPeers, packAddress, type PeersResult } from "../core/mod.ts";
import { encodeReply, packContacts } from "../core/krpc.ts";
import { CRYPTOGRAPHY, readDhtSettings } from "../network/mod.ts";
import { OwnSubnets } from "./own_subnets.ts";

const subnets = new OwnSubnets(() => [
  { address: "192.168.1.5", netmask: "255.255.254.0" },
  { address: "fd00:1::5", netmask: "ffff:ffff:ffff:ffff::" },
  { address: "198.51.100.5", netmask: "255.255.255.0" },
  { address: "fe80::5", netmask: "ffff:ffff:ffff:ffff::" },
]);
const at = (host: string) => packAddress(host, 9045);

test("the LAN is loopback and the machine's own private subnets", () => {
  const inside = ["192.168.0.1", "192.168.1.200", "fd00:1::9", "127.0.0.1", "::1"];
  const outside = ["192.168.2.1", "10.0.0.1", "fd00:2::9", "198.51.100.6", "fe80::6", "239.255.42.2"];
  expect([...inside, ...outside].filter((host) => subnets.has(at(host)))).toEqual(inside);
  expect(subnets.hosts).toEqual(["192.168.1.5"]);
});

test("a neighbour cannot lead a node out of the LAN, and its foreign contacts cost no time", () => {
  const neighbour = at("192.168.1.6");
  const foreign = [at("198.51.100.7"), at("10.0.0.1")];
  const sent: { to: string; packet: string }[] = [];
  const send = (to: string, packet: string) => void sent.push({ to, packet });
  const world = {
    family: 4,
    id: "n".repeat(20),
    port: 1,
    cryptography: CRYPTOGRAPHY,
    random: seededRandom(1),
    send,
  } as const;
  const node = new DhtNode(world, { limited: "none", admits: (address) => subnets.has(address) }, 0);
  const nodes = packContacts(foreign.map((address, index) => ({ id: `${index}`.repeat(20), address })));
  const answerAll = () => {
    for (let query; (query = sent.shift()) !== undefined;) {
      expect(query.to).toBe(neighbour);
      const values = { id: "a".repeat(20), nodes, token: "t", values: [...foreign, neighbour] };
      node.receive(neighbour, encodeReply(decodeKrpc(query.packet)!.transaction, foreign[0]!, values), 0);
    }
  };
  for (const from of foreign) node.receive(from, encodeQuery("tx", "ping", { id: "b".repeat(20) }, false), 0);
  node.join([neighbour, ...foreign], 0);
  answerAll();
  let found: PeersResult | undefined;
  findPeers(node, "h".repeat(20), 0, (result) => found = result);
  answerAll();
  expect([found?.peers, node.table.size, node.address]).toEqual([[neighbour], 1, undefined]);
});

test("--lan turns the limits off unless they are named, and refuses --public", () => {
  expect(readDhtSettings({ DHT_LAN: "true" }, "::")).toMatchObject({ isLan: true, limited: "none" });
  expect(readDhtSettings({ DHT_LAN: "true", DHT_LIMITS: "remote" }, "::").limited).toBe("remote");
  expect(() => readDhtSettings({ DHT_LAN: "true", DHT_PUBLIC: "true" }, "::")).toThrow("no --public beside it");
});
