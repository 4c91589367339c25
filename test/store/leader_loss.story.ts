/** The shortest story of the store with real members. The `*.story.ts` beside it have the other commands and faults. */
import { expect, test } from "bun:test";
import { until } from "../harness/mod.ts";
import { StoreMachine } from "./store_machine.ts";

test("an acknowledged write outlives the leader, and the next leader takes writes", async () => {
  await using machine = await StoreMachine.withMembers(3);
  await machine.ok(["kv", "put", "stock/apples", "5"]);

  const leader = await machine.leaderPid();
  process.kill(leader, "SIGKILL");
  await until(async () => ![leader, undefined].includes(await machine.leaderPid()), "another leader");

  await machine.ok(["kv", "put", "stock/pears", "7"]);
  expect((await machine.ok(["kv", "ls", "stock/"])).stdout).toBe("stock/apples\t5\nstock/pears\t7\n");
});
