/** Features that the first releases lack. The tests of a release share one cluster, so each has services of its own names. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { existsSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import type { HttpSite, KeptService } from "../../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown, untilRunning } from "../../cluster/fleet/hello_fixture.ts";
import { BINARY, type ClusterNode, type Finished, TestCluster, until } from "../../harness/mod.ts";
import { Receiver } from "../../notify/receiver.ts";
import { PATIENT_NODE } from "./patient_node.ts";
import { BUILD_MS_MAX, FIRST_RELEASES, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

const SOURCE = "export const one = (): number => 1;";
const WAITER = `import { existsSync, writeFileSync } from "node:fs";
export function greet(): string { return "hello"; }
export async function wait(file: string): Promise<void> {
  writeFileSync(file, "");
  while (existsSync(file)) await Bun.sleep(10);
}`;

function deployWaiter(node: ClusterNode, name: string, drain: string, ...options: string[]): Promise<Finished> {
  // 5e40779 has no sandbox.
  node.write(`${name}/cell.toml`, `[cell]\ndrain_timeout = "${drain}"\n[cell.capsid]\nsandbox = "off"\n`);
  return node.ok(["deploy", node.write(`${name}/${name}.ts`, WAITER), ...options]);
}

for (const commit of FIRST_RELEASES) {
  describe.skipIf(whyNoReleasedBinary(commit) !== undefined)(`a node of ${commit}`, () => {
    let cluster: TestCluster;
    let older: ClusterNode;
    let newer: ClusterNode;

    beforeAll(async () => {
      const command = [await releasedBinary(commit)];
      cluster = await TestCluster.start({ older: { ...PATIENT_NODE, command }, newer: PATIENT_NODE });
      older = cluster.node("older");
      newer = cluster.node("newer");
    });
    afterAll(() => cluster?.[Symbol.asyncDispose]());

    test("gets no site, and is named", async () => {
      newer.write("shop/index.html", "");
      const shop = dirname(newer.write("shop/cell.toml", '[cell.http]\nhosts = ["shop.example"]'));
      const named = "older gets no replica: it runs a cell that is too old for programs";

      expect(await newer.cell(["deploy", shop, "--on", "older"]))
        .toMatchObject({ exit: 1, stderr: expect.stringContaining("older runs a cell that is too old") });
      expect((await newer.ok(["deploy", shop, "--spread", "node", "--replicas", "2"])).stderr).toContain(named);
      await newer.ok(["rm", "shop"]);
      const { stderr } = await newer.ok(["deploy", shop, "--keep", "every-node"]);
      expect(stderr).toContain(named);
      expect(stderr).not.toContain("warning");
      expect(await newer.call<HttpSite[]>("nucleus", "sites")).toMatchObject([{ hosts: ["shop.example"] }]);
      if (commit === "5e40779") return;

      await until(
        async () => (await older.call<KeptService | null>("nucleus", "kept", "shop"))?.up === 1,
        "older agrees",
      );
      expect(await older.call("nucleus", "kept", "shop")).toMatchObject({ holders: [{ node: "newer" }] });
      expect(await older.call("nucleus", "fleet")).toMatchObject({ refused: { malformed: 0 } });
      await older.ok(["deploy", older.write("plain.ts", "export const f = () => 1;"), "--keep", "every-node"]);
    });

    test("cannot send notifications, and is no problem", async () => {
      using receiver = new Receiver();
      await newer.ok(["notify", "add", "--heartbeat", receiver.url("beat")]);
      await until(async () => (await newer.ok(["notify", "ls"])).stderr.includes("too old"), "the warning");
      await until(() => receiver.heartbeats > 0, "a heartbeat", BUILD_MS_MAX);
      expect((await older.cell(["notify", "ls"], { command: [BINARY] })).stderr).toContain("cell restart nucleus");
    });

    test("runs a package with settings, and is too old for exec", async () => {
      await deployWaiter(newer, "placed", "1m", "--on", "older");
      expect(await older.call<string>("placed", "greet")).toBe("hello");
      expect((await newer.cell(["exec", "placed", "--on", "older", "--", "true"])).stderr)
        .toContain("too old for cell exec");
    });

    // The other tests need kept services.
    if (commit === "5e40779") return;

    test("takes the settings back in a rollback", async () => {
      await deployWaiter(newer, "waiter", "1m", "--keep", "every-node");
      await deployWaiter(newer, "waiter", "2m");
      await older.ok(["rollback", "waiter"]);
      const file = join(newer.home, "data/waiter/waiting");
      const call = newer.cell(["call", "waiter", "wait", `file=${file}`]);
      await until(() => existsSync(file), "the call");
      await newer.ok(["stop", "waiter", "--detach"]);
      const told = await until(
        async () => /waiting up to \d+ s/.exec((await newer.ok(["logs", "newer/waiter"])).stdout)?.[0],
        "the drain",
      );
      expect(told).toBe("waiting up to 60 s");
      rmSync(file);
      expect((await call).exit).toBe(0);
    });

    test("deploys and scales for today's commands, which name what it is too old for", async () => {
      const today = { command: [BINARY] };
      newer.write("burn/cell.toml", '[cell.biology]\ncpu_target = "50%"\n');
      await newer.ok(["deploy", newer.write("burn/burn.ts", SOURCE), "--on", "older"]);
      await older.ok(["scale", "burn", "--auto"], today);
      await older.ok(["deploy", older.write("nearby/nearby.ts", SOURCE), "--keep", "1"], today);
      older.write("nearby/cell.toml", '[cell.cluster]\nnear = "20ms"\n');
      expect(await older.cell(["deploy", "nearby/nearby.ts"], today)).toMatchObject({
        exit: 1,
        stderr: expect.stringContaining("the agent is too old for nearMs"),
      });
    });

    test("is named, gives its replica up, and reaches the old species", async () => {
      await untilNodeSpecsKnown(cluster.nodes);
      await newer.deploy("hello", 'export const greet = (): string => "old";', ["--keep", "every-node"]);
      await older.deploy(
        "front",
        'import { greet } from "cell:hello";\nexport const ask = (): Promise<string> => greet();',
      );

      const { stderr } = await newer.deploy("hello", "export const greet = (): number => 2;", ["--parallel"]);
      expect(stderr).toContain("older gets no replica: it runs a cell that is too old for --parallel and --canary");
      await untilRunning(older, ["newer:1", "newer:2"]);
      // The caller learns of the instances a moment after its agent.
      await until(
        async () => await older.call<string>("front", "ask").catch(String) === "old",
        "the old species to answer",
      );
      expect(await older.call<number>("hello", "greet")).toBe(2);
      expect((await older.json<{ refused: object }>(["status", "--all", "--json"])).refused).toMatchObject({
        malformed: 0,
      });
    });
  });
}
