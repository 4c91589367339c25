import { expect, test } from "bun:test";
import { ClusterNode, COMMAND, CommandMachine, lacksSsh, SshServer } from "../harness/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "../release/previous/released_binary.ts";

test.skipIf(lacksSsh() || whyNoReleasedBinary("fdf4ef19") !== undefined)(
  "a server with fdf4ef19 is told to upgrade, and its old agent takes a deploy once the binary is new",
  async () => {
    await using vps = new ClusterNode("vps", { command: [await releasedBinary("fdf4ef19")] });
    await using laptop = new CommandMachine();
    const deploy = ["deploy", laptop.write("one.ts", "export const get = (): number => 1;"), "--remote", "vps"];
    await vps.up();
    using before = SshServer.of(vps);
    expect((await laptop.cell(deploy, { env: before.env })).stderr).toMatch(/^error: .*Upgrade cell on vps\n$/);

    vps.command = COMMAND;
    using after = SshServer.of(vps);
    const { exit, stderr } = await laptop.cell(deploy, { env: after.env });
    expect(exit, stderr).toBe(0);
    expect(await vps.call<number>("one", "get")).toBe(1);
  },
  BUILD_MS_MAX,
);
