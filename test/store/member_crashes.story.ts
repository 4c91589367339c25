import { expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { inSoak, IS_SOAK, soakSize } from "../../lib/base/testing/mod.ts";
import { until } from "../harness/mod.ts";
import { RegisterClients } from "./history_recording_clients.ts";
import { StoreMachine } from "./store_machine.ts";

/** Enough to have passed through whoever leads. */
const WRITES = 30;
const ROUNDS = soakSize(1, 5);
const SIZES = IS_SOAK ? [3, 5] : [3];

test.each(SIZES)(
  "no acknowledged write is lost while leaders of %d members are killed and frozen, and all start again",
  async (size) => {
    await using machine = await StoreMachine.withMembers(size);
    using clients = new RegisterClients([await machine.connect("consensus"), await machine.connect("consensus")], 3);
    const untilWritten = () => {
      const { writes } = clients;
      return until(() => clients.writes >= writes + WRITES, "more writes to be acknowledged");
    };
    for (let round = 0; round < ROUNDS; round++) {
      // Five kills in a row would be a crash loop. A restart begins the count anew.
      if (round > 0) await machine.ok(["restart", "consensus"]);
      await untilWritten();
      process.kill(await machine.leaderPid(), "SIGKILL");
      await untilWritten();
      await machine.untilVoters(size);
      const frozen = await machine.leaderPid();
      process.kill(frozen, "SIGSTOP");
      // The writes of all clients may be waiting for the frozen member. A command asks another one.
      for (const value of ["one", "two"]) await machine.ok(["kv", "put", "while-frozen", value, "--timeout", "1m"]);
      process.kill(frozen, "SIGCONT");
      await untilWritten();
      await machine.untilVoters(size);
      for (const pid of await machine.pids("consensus")) process.kill(pid, "SIGKILL");
      await untilWritten();
      await machine.untilVoters(size);
    }
    await clients.finish();
    // Only a client whose own member was killed has to ask what became of its write.
    expect(clients.errors.filter((error) => !error.includes("connection"))).toEqual([]);
  },
);

test("no call fails while members are stopped in order and started again", async () => {
  await using machine = await StoreMachine.withMembers(3);
  using clients = new RegisterClients([await machine.connect("consensus")], 2);
  await machine.ok(["restart", "consensus"]);
  await machine.untilVoters(3);
  await clients.finish();
  expect(clients.errors).toEqual([]);
});

test("a member whose disk was emptied joins as a new one, and the old one is removed", async () => {
  await using machine = await StoreMachine.withMembers(3);
  const client = await machine.connect("consensus");
  await client.call("write", [{ key: "a", value: "kept" }]);
  const before = await machine.untilVoters(3);
  const [lost] = before.filter(({ role }) => role === "voter");
  const number = lost!.member.split(".")[1]!;
  const { pid } = (await machine.instances("consensus")).find(({ instance }) => instance === lost!.instance)!;
  process.kill(pid!, "SIGSTOP");
  rmSync(join(machine.home, "data/consensus", `member-${number}`), { recursive: true });
  process.kill(pid!, "SIGKILL");
  // The leader lists the killed member as reachable until it notices the closed connection.
  await until(
    async () => (await machine.untilVoters(3)).every(({ member }) => member !== lost!.member),
    "a new member to replace the old one",
  );
  expect(await client.call("read", [{ key: "a" }])).toMatchObject({ value: "kept" });
});

inSoak("members that hang are removed when fewer are wanted, and the last one has the store", async () => {
  await using machine = await StoreMachine.withMembers(3);
  const client = await machine.connect("consensus");
  await client.call("write", [{ key: "a", value: "kept" }]);
  const { instance } = (await machine.untilVoters(3)).find(({ role }) => role === "voter")!;
  const { pid } = (await machine.instances("consensus")).find((found) => found.instance === instance)!;
  process.kill(pid!, "SIGSTOP");
  await until(async () => (await machine.members()).some(({ is_reachable }) => !is_reachable), "a silent member");
  await machine.ok(["scale", "consensus", "1"]);
  await machine.untilVoters(1);
  expect(JSON.parse((await machine.cell(["kv", "get", "a", "--json"])).stdout)).toMatchObject({ value: "kept" });
});
