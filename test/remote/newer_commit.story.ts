import { expect, test } from "bun:test";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { TestCluster } from "../harness/mod.ts";

test.skipIf(lacksTools("git"))(
  "a deploy of an ancestor stops on any node, names the author, and yields to --force",
  async () => {
    await using cluster = await TestCluster.start({ vps: {}, attic: {} });
    const [vps, attic] = [cluster.nodes[0]!, cluster.nodes[1]!];
    const site = join(vps.folder, "site");
    const git = (...args: string[]) => Bun.$`git -C ${site} -c user.name=a -c user.email=a@example.com ${args}`.quiet();
    for (const price of [1, 100]) {
      vps.write("site/index.html", `price: ${price}`);
      await git("init");
      await git("add", "index.html");
      await git("commit", "-m", `price of ${price}`);
    }
    const deploy = ["deploy", site, "--keep=1", "--observe=0s"];
    await vps.ok(deploy, { env: { USER: "ann", SUDO_USER: "" } });
    await vps.ok(deploy);
    await vps.ok(["secret", "set", "site", "TOKEN"], { stdin: "a new release of the same code" });
    await git("checkout", "HEAD~");
    const { exit, stderr } = await attic.cell(deploy);
    expect(stderr).toMatch(/site runs a newer commit than yours: ann deployed \w{7} \(price of 100\)/);
    expect(exit).toBe(1);
    await attic.ok([...deploy, "--force"]);
    await git("checkout", "-");
    await vps.ok(deploy);
  },
);
