/** Machines with a floating IP, or with IPv6. The boards' router lets only answers in, and only from the address that was asked. */
import { expect, test } from "bun:test";
import {
  type ClusterNode,
  HomeStage,
  SECOND_VPS_ADDRESS,
  TRANSLATED_VPS_ADDRESS,
  until,
  VPS_IPV6_ADDRESS,
  whyNoHomeStage,
} from "../harness/mod.ts";

const onStage = test.skipIf(whyNoHomeStage() !== undefined);

/** Sends a datagram from a connected socket, and says whether an answer has come within a second. */
const ASKER = `export async function isAnswered(hostname: string, port: number, question: string): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const socket = await Bun.udpSocket({ connect: { hostname, port }, socket: { data: () => resolve(true), error() {} } });
  socket.send(Buffer.from(question, "hex"));
  setTimeout(() => resolve(false), 1000);
  return await promise.finally(() => socket.close());
}
`;
const DNS_QUESTION = Buffer.from("\0\x01\0\0\0\x01\0\0\0\0\0\0\x03vps\x04node\x04cell\0\0\x01\0\x01", "latin1");
const DHT_PING = Buffer.from("d1:ad2:id20:abcdefghij0123456789e1:q4:ping1:t2:aa1:y1:qe");

onStage("gossip and QUIC work with a VPS that names its second address", async () => {
  const nodes = { vps: { network: [`addresses = ["${SECOND_VPS_ADDRESS}"]`] }, ann: {} };
  await using stage = await HomeStage.start({ nodes, hasSecondAddress: true });
  const [vps, ann] = stage.cluster.nodes as [ClusterNode, ClusterNode];
  const isMeasured = async () => /^samples of this node: [1-9]/m.test((await ann.ok(["rtt"])).stderr);
  await vps.deploy("echo", "export const echo = (text: string) => text;");
  await until(isMeasured, "the VPS to answer a ping");
  await until(async () => (await ann.discover("echo")).length > 0, "ann to know echo");
  const { stderr } = await ann.ok(["call", "-v", "echo", "echo", "hi"], { env: { CELL_TRANSPORT: "quic" } });
  expect(stderr).toContain("answered over QUIC");
});

onStage("DNS and the DHT answer at both addresses of a VPS that gets its second one while they run", async () => {
  await using stage = await HomeStage.start({ nodes: { vps: {}, ann: {} } });
  const [vps, ann] = stage.cluster.nodes as [ClusterNode, ClusterNode];
  vps.configure({ network: ["[gateway]", 'dns = "0.0.0.0:8600"'] });
  await Promise.all([vps.ok(["deploy", "gateway"]), vps.ok(["deploy", "dht"]), ann.deploy("asker", ASKER)]);
  stage.network.giveVpsSecondAddress();
  for (const [port, question] of [[8600, DNS_QUESTION], [9045, DHT_PING]] as const) {
    for (const host of [SECOND_VPS_ADDRESS, "203.0.113.7"]) {
      const isAnswered = () =>
        ann.call<boolean>(
          "asker",
          "isAnswered",
          `hostname=${host}`,
          `port=${port}`,
          `question=${question.toString("hex")}`,
        );
      expect(await until(isAnswered, `an answer of ${host}:${port}`)).toBe(true);
    }
  }
});

for (
  const [situation, address] of [
    ["a board that speaks IPv6 through its router's firewall", VPS_IPV6_ADDRESS],
    ["a board, although its provider translates its public address", TRANSLATED_VPS_ADDRESS],
  ] as const
) {
  onStage(`the VPS calls ${situation}`, async () => {
    const nodes = { vps: { network: [`addresses = ["${address}"]`] }, ann: {} };
    await using stage = await HomeStage.start({ nodes, hasIpv6: address === VPS_IPV6_ADDRESS });
    const [vps, ann] = stage.cluster.nodes as [ClusterNode, ClusterNode];
    await ann.deploy("echo", "export const echo = (text: string) => text;");
    const isRelayed = async () => (await vps.discover("echo"))[0]?.endpoints.some((one) => one.includes("/")) === true;
    await until(isRelayed, "the VPS to be the board's relay");
    expect(await vps.call<string>("echo", "echo", "hi")).toBe("hi");
  });
}
