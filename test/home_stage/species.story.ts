/** Old species of a service, on a VPS and two boards behind a router. */
import { expect, test } from "bun:test";
import type { KeptService, SpeciesUse } from "../../lib/service/agent_api/mod.ts";
import { MINUTE } from "../../lib/base/mod.ts";
import { chosenNodes, untilKept, untilNodeSpecsKnown, untilRunning } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, type HomeMachine, HomeStage, QUICK_HEARTBEAT, until } from "../harness/mod.ts";
import { callFromPython, generatePython, lacksPythonStage } from "./python_clients.ts";

const MACHINES: readonly HomeMachine[] = ["vps", "ann", "bob"];

const OLD =
  `export function greet(name: string): string { return \`old \${name} \${process.env.MARK} \${process.env.KEY}\`; }\n`;
const NEW = `export function greet(id: number): string[] { return ["new", String(id)]; }\n`;
const FRONT = `import { greet } from "cell:hello";
export function ask(): Promise<string> { return greet("front"); }
`;

async function speciesOn(node: ClusterNode): Promise<SpeciesUse[]> {
  const { services } = await node.json<{ services: (KeptService & { species?: SpeciesUse[] })[] }>([
    "status",
    "--all",
    "--json",
  ]);
  return services.find(({ name }) => name === "hello")?.species ?? [];
}

function untilAsleep(node: ClusterNode): Promise<boolean> {
  return until(
    async () => (await node.discover("hello")).every(({ release }) => release !== 1),
    "the old species to sleep",
  );
}

test.skipIf(lacksPythonStage())(
  "clients of the old and of the new types both get answers from a kept service, through the loss of a node",
  async () => {
    const quick = { node: [QUICK_HEARTBEAT] };
    await using stage = await HomeStage.start({ nodes: { vps: quick, ann: quick, bob: quick } });
    const [vps, ann, bob] = stage.cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    await untilNodeSpecsKnown(stage.cluster.nodes);
    await vps.ok(["secret", "set", "hello", "KEY", "--new"], { stdin: "one" });
    const settings = ["--keep", "1", "--where", "node!=vps", "--replace-after", "1s", "--idle", "1s"];
    await vps.deploy("hello", OLD, [...settings, "--env", "MARK=a"]);
    const oldClient = await generatePython(vps);
    await vps.deploy("front", FRONT);
    const refused = await vps.cell(["deploy", vps.write("hello.ts", NEW)]);
    expect(refused.stderr).toContain("--parallel");
    await vps.deploy("hello", NEW, ["--parallel", "--env", "MARK=b"]);
    const newClient = await generatePython(vps);
    const expectAnswers = async (node: ClusterNode, key: string): Promise<void> => {
      expect(await callFromPython(node, oldClient, "greet('py')")).toEqual([`old py a ${key}`]);
      expect(await callFromPython(node, newClient, "greet(7)")).toEqual([["new", "7"]]);
    };

    const [first] = chosenNodes(await untilKept(vps, ({ isRollingOut }) => !isRollingOut, "the end of the roll-out"));
    const [holder, other] = first === "ann" ? [ann, bob] : [bob, ann];
    await untilAsleep(holder);
    await expectAnswers(holder, "one");
    await untilAsleep(holder);
    await untilAsleep(vps);
    expect(await vps.call<string>("front", "ask")).toBe("old front a one");
    expect(await other.call<string[]>("hello", "greet", "id:=1")).toEqual(["new", "1"]);
    const [, old] = await speciesOn(other);
    const row = new RegExp(`hello +${old!.species} +1 \\(old\\) .* front \\(`);
    await until(async () => {
      await vps.call("front", "ask");
      return row.test((await other.ok(["status", "--all"])).stdout);
    }, "front among the callers of the old species");

    await vps.ok(["secret", "set", "hello", "KEY"], { stdin: "two" });
    await stage.cutPower(MACHINES[stage.cluster.nodes.indexOf(holder)]!);
    const isReplaced = ({ holders }: KeptService) =>
      holders.some(({ node, state }) => node === other.name && state === "up");
    await untilKept(vps, isReplaced, `a replica on ${other.name}`);
    await expectAnswers(vps, "two");
    await expectAnswers(other, "two");
    expect(await vps.call<string>("front", "ask")).toBe("old front a two");

    await other.ok(["down"]);
    await other.up();
    await untilKept(other, isReplaced, "its replica again");
    await expectAnswers(other, "two");

    await vps.ok(["scale", "hello", "0"]);
    await untilRunning(other, []);
    expect(await callFromPython(other, newClient, "greet(7)")).toEqual([["new", "7"]]);

    await vps.ok(["rm", "hello", "--species", old!.species]);
    expect(await speciesOn(vps)).toEqual([]);
    await until(
      async () => (await callFromPython(other, oldClient, "greet('py')"))[0] === "FAILED_PRECONDITION",
      "the old client to be refused",
    );
    expect(await callFromPython(other, newClient, "greet(7)")).toEqual([["new", "7"]]);
  },
  10 * MINUTE,
);
