import { expect, test } from "bun:test";
import { existsSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { BINARY, ClusterNode, CommandMachine, lacksSsh, SshServer, until } from "../harness/mod.ts";
import {
  BUILD_MS_MAX,
  NEWEST_RELEASE,
  releasedBinary,
  whyNoReleasedBinary,
} from "../release/fixtures/released_binary.ts";
import { install } from "../release/fixtures/upgrade_methods.ts";
import { fakeBuild, runs } from "./binaries.ts";

test.skipIf(process.platform !== "linux" || lacksSsh() || whyNoReleasedBinary(NEWEST_RELEASE) !== undefined)(
  "the newest release is put back after an agent that ruins its state and ends, and is upgraded with --remote",
  async () => {
    const old = await releasedBinary(NEWEST_RELEASE);
    await using vps = new ClusterNode("vps");
    await using laptop = new CommandMachine();
    install(vps, old);
    await vps.up();
    await vps.deploy("count", "let count = 0;\nexport const next = (): number => ++count;");
    expect(await vps.call<number>("count", "next")).toBe(1);

    const broken = fakeBuild(vps, "99.0.0", `echo ruined >"$CELL_HOME/state.db"`);
    const failed = await vps.cell(["__upgrade", "install", broken], { command: [BINARY] });
    expect(failed.stderr).toContain("the agent has ended. The node was put back");
    expect(await runs(vps, old)).toBe(true);
    expect(await vps.call<number>("count", "next")).toBe(2);

    using ssh = SshServer.of(vps);
    const { exit, stderr } = await laptop.cell(["upgrade", "--remote", "vps"], { env: ssh.env });
    expect(exit, stderr).toBe(0);
    expect(await runs(vps, BINARY)).toBe(true);
    expect(await vps.call<number>("count", "next")).toBe(1);
  },
  BUILD_MS_MAX,
);

/** The handler fails until the file `open` exists. Under this build, the start waits for the file `go`, and then fails. */
const MAIL = `import { existsSync, statSync, writeFileSync } from "node:fs";
import { CellError, method } from "cell";
if (statSync("/proc/self/exe").size === ${statSync(BINARY).size}) {
  writeFileSync("waiting", "");
  while (!existsSync("go")) await Bun.sleep(20);
  throw new Error("a bad runtime");
}
export const take = method({ on: "found" }, (): void => {
  if (!existsSync("open")) throw new CellError("UNAVAILABLE", "not yet");
  writeFileSync("taken", "");
});`;

test.skipIf(process.platform !== "linux" || whyNoReleasedBinary(NEWEST_RELEASE) !== undefined)(
  "the newest release still has its events, store, services and a change made meanwhile when it is put back after this build's agent",
  async () => {
    const old = await releasedBinary(NEWEST_RELEASE);
    await using vps = new ClusterNode("vps");
    const file = (name: string): string => join(vps.home, "data/mail", name);
    install(vps, old);
    await vps.up();
    await vps.deploy("mail", MAIL);
    await vps.deploy("spare", "export const ping = (): number => 1;");
    await vps.ok(["publish", "found"]);
    await vps.token();
    await vps.ok(["deploy", "consensus"]);
    await vps.ok(["kv", "put", "color", "red"]);
    await vps.deploy("kept", "export const ping = (): number => 1;", ["--keep", "every-node"]);

    const upgrade = vps.cell(["__upgrade", "install", BINARY], { command: [BINARY] });
    await until(() => existsSync(file("waiting")), "the new agent to restart mail", 2 * MINUTE);
    await vps.ok(["stop", "spare"]);
    writeFileSync(file("go"), "");
    // Both versions have one format of the state, so no backup of it is restored.
    expect((await upgrade).stderr).toEndWith("was put back, and is healthy\n");
    expect((await vps.status()).services).toContainEqual(expect.objectContaining({ name: "spare", state: "stopped" }));
    expect(statSync(`/proc/${await vps.agentPid()}/exe`).size).toBe(statSync(old).size);
    expect(await Bun.file(join(vps.home, "upgrade/before.json")).json()).toMatchObject({ isInStore: true });
    writeFileSync(file("open"), "");
    await until(
      async () => {
        // The attempts of the event may have run out meanwhile.
        await vps.cell([
          "events",
          "retry",
          ...(await vps.json<{ id: string }[]>(["events", "dead", "--json"])).map(({ id }) => id),
        ]);
        return existsSync(file("taken"));
      },
      "the event from before the upgrade",
      2 * MINUTE,
    );
    await vps.ok(["publish", "found"]);
    expect((await vps.ok(["kv", "get", "color"])).stdout).toContain("red");
    expect(await vps.call<number>("kept", "ping")).toBe(1);
  },
  BUILD_MS_MAX,
);
