import { expect, test } from "bun:test";
import { chmodSync, chownSync, existsSync } from "node:fs";
import { CommandMachine, HomeStage, lacksSsh, SshServer, whyNoHomeStage } from "../harness/mod.ts";

test.skipIf(lacksSsh() || whyNoHomeStage() !== undefined)(
  "root's login finds the agent of another user, deploys to a board, and leaves no file of root",
  async () => {
    await using stage = await HomeStage.start({ nodes: { vps: {}, ann: {} } });
    await using laptop = new CommandMachine();
    const vps = stage.node("vps");
    using ssh = new SshServer({
      cell: vps.command.slice(-1),
      namespaces: `--net=${stage.network.namespacePath("vps")}`,
    });
    const cell = (...args: string[]) => laptop.cell([...args, "--remote", "root@vps"], { env: ssh.env });

    // As in /var/lib, only root can have made the home.
    chownSync(vps.folder, 0, 0);
    chmodSync(vps.folder, 0o755);
    laptop.write("one.ts", "export const get = (): number => 1;");
    for (const line of ["deploy one.ts --on ann", "backup vps.backup", "status"]) {
      const { exit, stderr } = await cell(...line.split(" "));
      expect(exit, stderr).toBe(0);
    }
    expect(await stage.node("ann").call<number>("one", "get")).toBe(1);
    expect(Bun.spawnSync(["find", vps.home, "-uid", "0", "-o", "-gid", "0"]).stdout.toString()).toBe("");

    // The next choice would be the real node of this machine.
    if (existsSync("/var/lib/cell")) return;
    chmodSync(vps.folder, 0o1777);
    expect((await cell("status")).stdout).not.toContain(vps.home);
  },
);
