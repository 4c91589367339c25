import { $ } from "bun";
import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inSoak } from "../../lib/base/testing/mod.ts";
import type { MemberStatus } from "../../lib/store/role_api.ts";
import { type ClusterNode, Lan, TestCluster, until, whyNoLan } from "../harness/mod.ts";
import { untilVoters } from "./wait_for_voters.ts";
import { RegisterClients } from "./history_recording_clients.ts";
import { StoreMachine } from "./store_machine.ts";

/** Real members on damaged disks, full disks and half-broken networks. Mounts and networks need root. */
const asRoot = whyNoLan() === undefined ? inSoak : test.skip;
const ROUNDS = 3;

function untilWritten(clients: RegisterClients): Promise<unknown> {
  const goal = clients.writes + 100;
  return until(() => clients.writes >= goal, "more writes to be acknowledged");
}

/** Flips a byte in the middle of what the largest file of a folder has written. */
function damage(folder: string): void {
  const paths = readdirSync(folder).map((name) => join(folder, name)).filter((path) => statSync(path).isFile());
  const [largest] = paths.sort((a, b) => statSync(b).size - statSync(a).size);
  const bytes = readFileSync(largest!);
  bytes[bytes.findLastIndex((byte) => byte !== 0) >> 1]! ^= 0xff;
  writeFileSync(largest!, bytes);
}

inSoak("a leader whose log is damaged is replaced from its peers, and no write is lost", async () => {
  await using machine = await StoreMachine.withMembers(3);
  using clients = new RegisterClients([await machine.connect("consensus")], 3);
  for (let round = 0; round < ROUNDS; round++) {
    await untilWritten(clients);
    const { member, instance } = (await machine.untilVoters(3)).find(({ role }) => role === "leader")!;
    const { pid } = (await machine.instances("consensus")).find((found) => found.instance === instance)!;
    process.kill(pid!, "SIGSTOP");
    damage(join(machine.home, "data/consensus", `member-${member.split(".")[1]}`));
    process.kill(pid!, "SIGKILL");
    await until(
      async () => (await machine.untilVoters(3)).every((voter) => voter.member !== member),
      "the damaged member to be replaced",
    );
  }
  await untilWritten(clients);
  await clients.finish();
});

asRoot("writes go on while the disk of the leader is full, and the member catches up afterwards", async () => {
  await using machine = new StoreMachine();
  await machine.ok(["up"]);
  const disk = join(machine.home, "data/consensus/member-1");
  mkdirSync(disk, { recursive: true, mode: 0o700 });
  await $`mount -t tmpfs -o size=256m,mode=700 tmpfs ${disk}`;
  await using _mount = { [Symbol.asyncDispose]: async () => void await $`umount --lazy ${disk}` };
  await machine.ok(["deploy", "consensus", "-i", "3"]);
  // The instance that starts first takes the first folder, whatever its own number is.
  const { member } = (await machine.untilVoters(3)).find(({ member }) => member.split(".")[1] === "1")!;
  const client = await machine.connect("consensus");
  using clients = new RegisterClients([client], 3);
  for (let round = 0; round < ROUNDS; round++) {
    await until(async () => (await machine.cell(["consensus", "transfer", member])).exit === 0, "the member to lead");
    await untilWritten(clients);
    await $`dd if=/dev/zero of=${disk}/ballast bs=1M`.quiet().nothrow();
    // The log's file has room for a megabyte more. The leader may end before it answers.
    const large = { key: "large", value: "x".repeat(500_000) };
    for (let count = 0; count < 4; count++) await client.call("write", [large]).catch(() => {});
    await until(
      async () =>
        (await machine.members().catch(() => [])).some((one) => one.role === "leader" && one.member !== member),
      "another member to lead",
    );
    await untilWritten(clients);
    rmSync(join(disk, "ballast"));
    await machine.untilVoters(3);
  }
  await clients.finish();
});

asRoot("a counter stays exact while the leader hears the others and cannot answer them", async () => {
  using lan = new Lan(3);
  const names = ["ann", "bob", "cid"];
  await using cluster = await TestCluster.start(
    Object.fromEntries(names.map((name, index) => [name, { host: lan.hosts[index]! }])),
  );
  const [first] = cluster.nodes as [ClusterNode];
  await first.ok(["deploy", "consensus", "--instances", "3"]);
  const counts: number[] = [];
  const count = async (node: ClusterNode) => counts.push(await node.json<number>(["kv", "txn", "add count 1"]));
  for (let round = 0; round < ROUNDS; round++) {
    await untilVoters(first, ...names);
    const findLeader = async () =>
      (await first.call<MemberStatus[]>("consensus", "members")).find(({ role }) => role === "leader")?.node;
    const leader = names.indexOf(await until(findLeader, "a leader"));
    const others = [0, 1, 2].filter((index) => index !== leader);
    await count(cluster.nodes[leader]!);
    for (const other of others) lan.cutOff(leader, other);
    for (const other of others) await count(cluster.nodes[other]!);
    // The old leader must not answer with what it knew.
    expect((await cluster.nodes[leader]!.cell(["kv", "get", "count", "--timeout", "2s"])).stdout).toBe("");
    for (const other of others) lan.mend(leader, other);
    await cluster.untilAgreed();
  }
  await untilVoters(first, ...names);
  for (const node of cluster.nodes) await count(node);
  expect(counts).toEqual(counts.map((_, index) => index + 1));
});
