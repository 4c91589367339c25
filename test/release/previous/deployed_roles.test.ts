import { afterAll, expect, setDefaultTimeout, test } from "bun:test";
import { until } from "../../harness/mod.ts";
import { isAlive } from "../../agent/harness/mod.ts";
import { RoleMachine, RoleProgram } from "../../agent/roles/role_machine.ts";
import { releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

// The released binary may have to be built first.
setDefaultTimeout(600_000);

const why = whyNoReleasedBinary();
const program = why === undefined ? new RoleProgram() : undefined;
afterAll(() => program?.[Symbol.dispose]());

test.skipIf(why !== undefined)(
  `the released version opens a home with a deployed role, says that it lacks it, and gives it back (${
    why ?? "built"
  })`,
  async () => {
    const released = { command: [await releasedBinary()] };
    await using machine = new RoleMachine(program!);
    await machine.ok(["up"]);
    await machine.ok(["deploy", "census"]);
    await machine.ok(["down"]);

    await machine.ok(["up"], released);
    await machine.untilUp("census", 1);
    const refused = await machine.cell(["call", "census", "place"], released);
    expect(refused.stderr).toContain("census is a part of cell that the version on this node does not have");
    await machine.untilHealthy();

    // Its process goes on when the agent dies, and the next agent finds it.
    const { pid } = await machine.status();
    process.kill(pid, "SIGKILL");
    await until(() => !isAlive(pid), "the released agent to end");
    await machine.ok(["up"]);
    await until(
      async () => (await machine.cell(["call", "census", "place"])).exit === 0,
      "the role to be played again",
    );
    expect((await machine.status()).services[0]!.releases).toHaveLength(1);
  },
);
