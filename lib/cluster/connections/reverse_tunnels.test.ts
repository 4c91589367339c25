import { expect, spyOn, test } from "bun:test";
import { until } from "../../../test/harness/until.ts";
import { CellError, HOUR, SECOND } from "../../base/mod.ts";
import type { ClusterMember, NodeRecord } from "../gossip/mod.ts";
import { agentPeer } from "../peer_api/mod.ts";
import { ReverseTunnels } from "./reverse_tunnels.ts";

type Member = Pick<ClusterMember, "state" | "record">;

function member(nodeId: string, address: string, startedAtMs = 1, state: Member["state"] = "alive"): Member {
  const record: NodeRecord = {
    nodeId,
    name: nodeId,
    addresses: [address],
    nodePort: 9043,
    tlsPort: 9043,
    gossipPort: 9044,
    region: "",
    zone: "",
    version: "",
    startedAtMs,
    isAuthority: false,
    publicKey: new Uint8Array(),
    certificate: new Uint8Array(),
    incarnation: 0,
  };
  return { state, record };
}

/** A board that has a tunnel to the VPS. `answers` says what each member answers next; without one it says no. */
async function boardWithTunnel(isTranslated = true, address = "192.168.1.11") {
  const world = {
    members: [member("ann", address), member("vps", "203.0.113.7")],
    answers: { vps: [isTranslated] } as Record<string, (boolean | CellError)[]>,
    hasFirewall: !isTranslated,
    asked: [] as string[],
    greeted: [] as string[],
    tunnels: 0,
    /** Ends the newest tunnel, as a relay does when its agent restarts. */
    endTunnel: (): void => {},
    announced: [] as boolean[],
  };
  const tunnels = new ReverseTunnels({
    self: "ann",
    members: () => world.members,
    agentOf: (node) => ({
      isBehindRouter(): Promise<boolean> {
        world.asked.push(node);
        const answer = world.answers[node]?.shift() ?? false;
        return answer instanceof CellError ? Promise.reject(answer) : Promise.resolve(answer);
      },
      reachBack: () => Promise.resolve(!world.hasFirewall),
      async *tether(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
        yield* bytes;
      },
    }),
    dialBypass: () => undefined,
    peerOf: (node) => agentPeer("cluster", node, node),
    accept(link): void {
      world.tunnels++;
      world.endTunnel = () => link.destroy();
    },
    ping: () => {},
    greet: (node) => world.greeted.push(node),
    onBehindRouter: (isBehindRouter) => world.announced.push(isBehindRouter),
    log: () => {},
  });
  await until(() => world.tunnels === 1, "the first tunnel");
  const change = (...members: Member[]): void => {
    world.members = members;
    tunnels.checkSoon(0);
  };
  return { world, change, tunnels, [Symbol.dispose]: () => tunnels[Symbol.dispose]() };
}

test("a board stays behind its router while the VPS is away, whatever its neighbour says", async () => {
  using board = await boardWithTunnel();
  board.change(member("ann", "192.168.1.11"), member("vps", "203.0.113.7", 1, "left"), member("bob", "192.168.1.12"));
  await until(() => board.world.asked.includes("bob"), "bob to be asked");
  expect(board.world.announced).toEqual([true]);
});

test("a board says hello to its relay with each new tunnel", async () => {
  using board = await boardWithTunnel();
  board.change(member("ann", "192.168.1.11"), member("vps", "203.0.113.7", 2));
  await until(() => board.world.tunnels === 2, "the second tunnel");
  expect(board.world.greeted).toEqual(["vps", "vps"]);
});

test("a board opens its tunnel again to a restarted relay that fails at first, and then says no", async () => {
  using board = await boardWithTunnel();
  board.world.answers["vps"] = [new CellError("UNAVAILABLE", "it is starting"), false];
  board.change(member("ann", "192.168.1.11"), member("vps", "203.0.113.7", 2));
  await until(() => board.world.tunnels === 2, "the second tunnel");
  expect(board.world).toMatchObject({ asked: ["vps", "vps", "vps"], announced: [true] });
});

test("a board says hello to its relay until its tunnel is back", async () => {
  using board = await boardWithTunnel();
  board.world.answers["vps"] = Array(100).fill(new CellError("UNAVAILABLE", "it is starting"));
  board.world.endTunnel();
  await until(() => board.world.greeted.length > 3, "three more hellos");
  expect(board.world.tunnels).toBe(1);
});

test("a change of the members does not wait for a later check", async () => {
  using board = await boardWithTunnel();
  board.tunnels.checkSoon(HOUR);
  board.change(member("ann", "192.168.1.11"), member("vps", "203.0.113.7", 2));
  await until(() => board.world.tunnels === 2, "the second tunnel", 10 * SECOND);
  expect(board.world.asked).toEqual(["vps", "vps"]);
});

test("a board that gets a public address is not behind a router any more", async () => {
  using board = await boardWithTunnel();
  board.change(member("ann", "198.51.100.5"), member("vps", "203.0.113.7"));
  await until(() => board.world.announced.length === 2, "an announcement");
  expect(board.world).toMatchObject({ announced: [true, false], tunnels: 1 });
});

test("a laptop has a relay for as long as its firewall is on", async () => {
  using laptop = await boardWithTunnel(false);
  const { world } = laptop;
  const now = performance.now.bind(performance);
  using clock = spyOn(performance, "now");
  for (const hours of [1, 2]) {
    world.hasFirewall = !world.hasFirewall;
    clock.mockImplementation(() => now() + hours * HOUR);
    laptop.tunnels.checkSoon(0);
    await until(() => world.announced.length > hours, "an announcement");
  }
  expect(world).toMatchObject({ announced: [true, false, true], tunnels: 1 });
});

test("a server that calls from another address needs no relay if it is reached", async () => {
  using server = await boardWithTunnel(true, "198.51.100.5");
  expect(server.world.announced).toEqual([true, false]);
});

test("the failed probe of a member that turns out to be behind a router does not count", async () => {
  using node = await boardWithTunnel(false);
  const [own, relay] = node.world.members as [Member, Member];
  node.change(own, { ...relay, record: { ...relay.record, isBehindRouter: true } });
  await until(() => node.world.announced.length === 2, "an announcement");
  expect(node.world.announced).toEqual([true, false]);
});
