import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { inSoak } from "../../lib/base/testing/mod.ts";
import { BINARY, ClusterNode, CommandMachine, lacksSsh, SshServer, until } from "../harness/mod.ts";
import { install } from "../release/fixtures/upgrade_methods.ts";
import { failingUnder, fakeBuild, otherBuild, runs } from "./binaries.ts";

describe.skipIf(process.platform !== "linux" || lacksSsh())("cell upgrade", () => {
  const cleanup = new AsyncDisposableStack();
  let vps: ClusterNode, ann: ClusterNode, laptop: CommandMachine, ssh: SshServer, good: string, bad: string;

  const upgrade = (from: string, host = "vps") =>
    laptop.cell(["upgrade", "--remote", host, "--from", from], { env: ssh.env });

  beforeAll(async () => {
    vps = cleanup.use(new ClusterNode("vps"));
    ann = cleanup.use(new ClusterNode("ann"));
    laptop = cleanup.use(new CommandMachine());
    good = otherBuild(laptop.folder, 1);
    bad = otherBuild(laptop.folder, 2);
    for (const node of [vps, ann]) {
      install(node, BINARY);
      await node.up();
    }
    await ann.join(await vps.token());
    await until(async () => (await vps.members()).length === 2, "vps to see ann");
    await ann.deploy("early", "export const ping = (): number => 1;");
    await ann.deploy("picky", failingUnder(bad));
    ssh = cleanup.use(SshServer.of(vps));
  }, 3 * MINUTE);
  afterAll(() => cleanup.disposeAsync(), MINUTE);

  test("a deploy key is refused", async () => {
    ssh.addDeployKey("ci");
    expect((await upgrade(good, "ci")).stderr).toContain("may only deploy");
  });

  test("a binary that does not start, or is older, changes nothing", async () => {
    expect((await upgrade("/bin/false")).stderr).toMatch(/stops at ann: .*does not start/);
    for (const [version, words] of [["0.4.0", "needs --allow-downgrade"], ["0.3.0", "to 0.4.0 at most"]] as const) {
      expect((await ann.cell(["__upgrade", "install", fakeBuild(ann, version, "exit 1")])).stderr).toContain(words);
    }
    expect(await runs(ann, BINARY)).toBe(true);
  });

  test("a node whose service fails under the new binary is put back, and the run stops", async () => {
    expect((await upgrade(bad)).stderr).toMatch(/stops at ann: .*a bad runtime.*was put back/s);
    expect([await runs(ann, BINARY), await runs(vps, BINARY)]).toEqual([true, true]);
  }, 3 * MINUTE);

  inSoak("a node is upgraded although the command is killed, and the next run finishes", async () => {
    const { startedAt } = await ann.status();
    const first = vps.start(["upgrade", "--from", good]);
    const isRestarted = () => ann.status().then((now) => `${now.startedAt}` !== `${startedAt}`, () => false);
    await until(isRestarted, "ann to restart", 2 * MINUTE);
    await first.kill();
    const { stdout, stderr } = await upgrade(good);
    expect(stdout, stderr).toMatch(/^ann: current\nvps: (upgraded|current)\n$/);
    expect([await runs(ann, good), await runs(vps, good)]).toEqual([true, true]);
  }, 3 * MINUTE);

  test("a node that is off is named, and the other one is upgraded", async () => {
    await ann.ok(["down"]);
    await until(async () => (await vps.members()).some(({ state }) => state !== "alive"), "vps to miss ann");
    const { exit, stdout, stderr } = await upgrade(good);
    expect(stdout, stderr).toMatch(/^ann: skipped: .*\nvps: (upgraded|current)\n$/);
    expect(exit).toBe(1);
    expect(await runs(vps, good)).toBe(true);
    await vps.ok(["restart", "nucleus"]);
    expect(await upgrade(good)).toMatchObject({
      exit: 1,
      stdout: expect.stringMatching(/^ann: skipped: .*\nvps: current\n$/),
    });
  }, 3 * MINUTE);
});
