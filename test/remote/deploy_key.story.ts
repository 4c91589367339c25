import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import {
  type ClusterNode,
  CommandMachine,
  type Finished,
  lacksSsh,
  SshServer,
  TestCluster,
  until,
} from "../harness/mod.ts";

describe.skipIf(lacksSsh())("a deploy key", () => {
  const cleanup = new AsyncDisposableStack();
  let nodes: readonly ClusterNode[], vps: ClusterNode, laptop: CommandMachine, ssh: SshServer;

  function cell(line: string, host = "ci"): Promise<Finished> {
    return laptop.cell(["--remote", host, ...line.split(" ")], { env: ssh.env, stdin: "typed" });
  }

  async function ok(line: string, host?: string): Promise<Finished> {
    const finished = await cell(line, host);
    expect(finished.exit, finished.stderr).toBe(0);
    expect(finished.stderr).not.toContain("may only deploy");
    return finished;
  }

  function writeWeb(label: string): void {
    laptop.write(
      "shop/web/web.ts",
      `import { token } from "cell:orders";\nexport const page = async () => "${label} " + await token();`,
    );
  }

  beforeAll(async () => {
    nodes = cleanup.use(await TestCluster.start({ vps: {}, ann: {} })).nodes;
    vps = nodes[0]!;
    laptop = cleanup.use(new CommandMachine());
    ssh = cleanup.use(SshServer.of(vps));
    ssh.addDeployKey("ci");
    laptop.write("shop/cell.toml", '[app]\nname = "shop"\n');
    laptop.write("shop/orders/cell.toml", '[cell]\nsecrets = ["TOKEN"]\n[cell.data]\ncopies = 2\n');
    laptop.write("shop/orders/orders.ts", 'export const token = (): string => process.env["TOKEN"]!;');
    laptop.write("shop/web/cell.toml", "[cell]\n");
    writeWeb("first");
  });
  afterAll(() => cleanup.disposeAsync());

  test("deploys an application with data for the first time, and rolls a change back", async () => {
    await ok("secret set orders TOKEN --new");
    expect((await ok("deploy shop")).stderr).toContain("the store is founded");
    writeWeb("second");
    await ok("deploy shop --observe 0s");
    expect(await vps.call<string>("web", "page")).toBe("second typed");
    await ok("rollback ./shop");
    expect(await vps.call<string>("web", "page")).toBe("first typed");
  });

  test("reads logs", async () => {
    expect((await ok("logs web")).stdout).toContain("web@");
  });

  test("sends only the changed files of a release, to each node", async () => {
    laptop.write("site/photo.jpg", "unchanged");
    const writtenAt = new Map(nodes.map(({ home }) => [home, new Set<number>()]));
    for (const text of ["first", "second"]) {
      laptop.write("site/index.html", text);
      const { package: sha256 } = JSON.parse((await ok("deploy site --keep 2 --observe 0s --json")).stdout);
      for (const { home } of nodes) {
        const [photo] = new Bun.Glob("**/photo.jpg").scanSync({ cwd: join(home, "packages", sha256), absolute: true });
        writtenAt.get(home)!.add(statSync(photo!).mtime.getTime());
      }
    }
    for (const times of writtenAt.values()) expect(Math.max(...times) - Math.min(...times)).toBeLessThanOrEqual(2);
  });

  test("deploys and removes a stage", async () => {
    await ok("secret set orders TOKEN --new --stage pr-17");
    await ok("deploy shop --stage pr-17");
    expect((await ok("call web page --stage pr-17", "vps")).stdout).toBe('"second typed"\n');
    const inShop = { cwd: join(laptop.folder, "shop"), env: ssh.env };
    const { stderr } = await laptop.cell(
      ["rm", "--stage", "pr-17", "--yes", "--delete-data", "--remote", "ci"],
      inShop,
    );
    expect(stderr).toContain("the stage pr-17 of shop is removed");
    expect(await vps.ask("kept", "web--pr-17")).toBeNull();
  });

  test("deploys to another node, and reads the types of a service that admits no commands", async () => {
    laptop.write("closed/cell.toml", '[cell.access]\nallow = ["web"]\n');
    laptop.write("closed/closed.ts", "export const count = (): number => 1;");
    await ok("deploy closed --on ann");
    await until(async () => (await vps.discover("closed")).length > 0, "vps to hear of the service");
    expect((await ok("describe closed")).stdout).toContain("count");
  });

  test.each([
    "token create",
    "exec orders -- true",
    "rm orders --stage pr-17",
    "backup vps.backup",
    "data pull orders pulled",
    "members promote ann",
    "consensus snapshot save keys.snapshot",
    "deploy consensus",
    "deploy vivaldi --name other",
    "deploy vivaldi --name other --on ann",
  ])("may not run cell %s", async (line) => {
    expect(await cell(line)).toMatchObject({ exit: 5, stderr: expect.stringContaining("may only deploy") });
  });

  test("leaves pushing, pulling and exec to an ordinary key", async () => {
    laptop.write("seed/note.txt", "pushed");
    await ok("data push orders seed --yes", "vps");
    await ok("data pull orders pulled", "vps");
    expect(readFileSync(join(laptop.folder, "pulled/note.txt"), "utf8")).toBe("pushed");
    expect((await ok("exec orders -- cat note.txt -", "vps")).stdout).toBe("pushedtyped");
  });
});
