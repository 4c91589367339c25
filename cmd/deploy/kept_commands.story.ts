/** The requests that commands make of an agent, and their words for its answers. The stories in test/cluster/fleet have real agents. */
import { afterAll, beforeAll, beforeEach, expect, test } from "bun:test";
import { CellError, SECOND } from "../../lib/base/mod.ts";
import type { FleetNode, FleetStatus, KeptHolder, KeptService } from "../../lib/service/agent_api/mod.ts";
import { SPECIES } from "../testing/fake_agent.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { progressCountText } from "../../lib/deploy/rollout/mod.ts";

const NAMES = ["ann", "bob", "cid"];

let cluster: FakeCluster;
/** The service that the agents keep. */
let hello: KeptService;

beforeAll(async () => {
  cluster = await FakeCluster.start({ ann: {}, bob: {}, cid: {} });
  cluster.write("hello.ts", 'export function greet(): string { return "hello"; }');
  for (const name of NAMES) {
    Object.assign(cluster.agent(name).answers, {
      fleet,
      sandboxes: () => [],
      kept: (service: string) => service === "hello" ? hello : null,
      keep: () => ({
        service: "hello",
        release: 7,
        id: "ours",
        species: SPECIES,
        action: "swapping",
        again: null,
        warnings: [],
      }),
      async *followKept() {
        yield await Promise.resolve({ isSettled: true, service: hello });
      },
    });
  }
});

afterAll(() => cluster[Symbol.asyncDispose]());

beforeEach(() => {
  cluster.asked.length = 0;
  cluster.agent("ann").answers.fleet = fleet;
  hello = {
    name: "hello",
    keep: 3,
    spread: "node",
    where: [],
    replaceAfterMs: 30_000,
    minReplicas: null,
    maxReplicas: null,
    isStopped: false,
    wanted: 3,
    up: 3,
    release: 7,
    isRollingOut: false,
    releases: [{ number: 7, id: "ours", species: SPECIES, package: "", createdAt: new Date(0), again: null }],
    byHand: [],
    undone: null,
    holders: NAMES.map(holder),
    unfit: [],
    conflicts: [],
    problems: [],
    notes: [],
  };
});

function holder(node: string): KeptHolder {
  const { id: nodeId } = cluster.agent(node).member;
  const rest = { hasData: false, isTakenOver: false, replacedInMs: null };
  return { node, nodeId, state: "up", reason: null, wanted: 1, up: 1, release: 7, ...rest };
}

function fleet(): FleetStatus {
  const nodes = NAMES.map((name): FleetNode => ({
    name,
    id: cluster.agent(name).member.id,
    isLive: true,
    canKeep: true,
    labels: { disk: "ssd" },
    capacity: 0.8912,
    managers: ["*"],
    preset: "lan",
    isDrained: false,
  }));
  const refused = { malformed: 0, oversized: 0, forged: 2, future: 0, stranger: 0, surplus: 0 };
  return { services: [hello], nodes, refused };
}

test("the command line wins over [cell.cluster], and settings that neither gives are not sent", async () => {
  cluster.write("shop/hello.ts", 'export function greet(): string { return "shop"; }');
  cluster.write("shop/cell.toml", '[cell.cluster]\nkeep = 2\nwhere = ["disk=hdd"]\nreplace_after = "never"\n');
  const deployed = await cluster.cell(["deploy", "shop/hello.ts", "--where", "Disk=SSD", "--where", "node!=bob"]);
  expect(deployed.stderr).toContain("hello: keep goes from 3 to 2, as cell.toml says");
  expect(deployed).toMatchObject({ exit: 0, stderr: expect.stringContaining(": release 7, 3 instances up") });
  const request = cluster.askedOf("keep")[0]!.args[0];
  expect(request).toMatchObject({ keep: 2, where: ["disk=ssd", "node!=bob"], replaceAfterMs: null });
  expect(request).not.toHaveProperty("spread");
});

test("the progress of a roll-out does not count the old release as up", () => {
  expect(progressCountText(hello)).toBe("3 of 3 up");
  hello.isRollingOut = true;
  for (const node of hello.holders.slice(1)) Object.assign(node, { state: "starting", release: 6 });
  expect(progressCountText(hello)).toBe("rolling out release 7, 1 of 3 nodes done");
});

test("a skipped node is named, also in JSON, and is no success", async () => {
  Object.assign(hello.holders[2]!, { state: "skipped", reason: "the disk is full", release: 6 });
  const { exit, stdout, stderr } = await cluster.cell(["deploy", "hello.ts", "--json"]);
  expect(exit).toBe(1);
  expect(JSON.parse(stdout).skipped).toMatchObject([{ node: "cid", reason: "the disk is full" }]);
  expect(stderr).toContain("hello: release 7, 3 instances up, but it skipped cid\n  cid: the disk is full\n");
});

test("a release that another one has overtaken is no success", async () => {
  hello.releases[0]!.id = "theirs";
  const beaten = await cluster.cell(["swap", "hello", "hello.ts"]);
  expect(beaten).toMatchObject({ exit: 1, stderr: expect.stringContaining("another release of this number runs") });
  hello.release = 8;
  const overtaken = await cluster.cell(["swap", "hello", "hello.ts"]);
  expect(overtaken).toMatchObject({ exit: 1, stderr: expect.stringContaining("superseded release 7; release 8 runs") });
});

test("an undone release names the size and place that are not as before", async () => {
  const { answers } = cluster.agent("ann");
  const { keep } = answers as { keep(): unknown };
  const failing = () => {
    hello = { ...hello, keep: 1, where: ["node=cid"], undone: { release: 7, node: "cid", reason: "no database" } };
    return keep();
  };
  Object.assign(answers, { keep: failing });
  const { stderr } = await cluster.cell(["deploy", "hello.ts", "--keep", "1", "--where", "node=cid"]);
  Object.assign(answers, { keep });
  expect(stderr).toContain("now has --keep 1 --where node=cid. To go back, deploy again with --keep 3 --where any");
});

test("status --all and health --all tell of a missing node, and of dropped records", async () => {
  const text = "cid is missing, replaced in 12 s";
  const findings = [{ code: "replica-missing", severity: "warning", fails: "cluster", subject: "cid", text }];
  Object.assign(hello, { up: 2, problems: [text], findings });
  Object.assign(hello.holders[2]!, { state: "missing", up: 0 });
  expect((await cluster.cell(["status", "--all"])).stdout).toBe(`SERVICE  KEEP  UP  RELEASE  NODES     NOTE
hello    3     2   7        ann, bob  cid is missing, replaced in 12 s

NODE  CAPACITY  REPLICAS  LABELS    NOTE
ann   0.891     1         disk=ssd
bob   0.891     1         disk=ssd
cid   0.891     0         disk=ssd

this node has dropped records: 2 forged
`);
  const health = await cluster.cell(["health", "--all", "--json"]);
  expect(health.exit).toBe(1);
  expect(JSON.parse(health.stdout)).toEqual({
    healthy: false,
    problems: ["hello: cid is missing, replaced in 12 s"],
    warnings: ["this node has dropped records: 2 forged"],
    findings: [expect.objectContaining(findings[0]!), expect.objectContaining({ code: "records-refused" })],
  });
});

test("wrong usage exits with 2, unknown names with 3, and nothing is changed", async () => {
  const cases: [line: string, exit: number, message: string][] = [
    ["deploy hello.ts --keep 0", 2, "--keep: expected a number from 1 to"],
    ["deploy hello.ts --keep every-nod", 2, "Did you mean every-node?"],
    ["deploy hello.ts --keep 2 --on bob", 2, "--where node=bob"],
    ["deploy hello.ts --keep 2 --where ssd", 2, "--where: expected a condition such as disk=ssd"],
    ["deploy hello.ts --keep 2 -i 3", 2, "give one of them"],
    ["deploy hello.ts --keep 2 --min 3", 2, "--keep 2 is less than the minimum, 3"],
    ["deploy hello.ts --keep exactly-one --max 2", 2, "no minimum or maximum above 1"],
    ["deploy consensus --keep 3", 2, "takes no placement"],
    ["deploy hello.ts --on bob", 2, "leave out --on"],
    ["rm hello --on bob", 2, "leave out --on"],
    ["scale hello 1 --on bob", 2, "leave out --on"],
    ["move hello ann ann", 2, "that is one node"],
    ["move hello ann bbo", 3, "Did you mean bob?"],
    ["drain cdi", 3, "Did you mean cid?"],
    ["rollback helo", 3, "Did you mean hello?"],
  ];
  for (const [line, exit, message] of cases) {
    expect(await cluster.cell(line.split(" ")), line).toMatchObject({ exit, stderr: expect.stringContaining(message) });
  }
  const changes = ["keep", "deploy", "remove", "scale", "move", "drain", "rollback"];
  expect(cluster.asked.filter(({ method }) => changes.includes(method))).toEqual([]);
});

test("completion offers kept services, modes and labels", async () => {
  const offered = async (...words: string[]) =>
    (await cluster.cell(["__complete", "fish", ...words])).stdout.replaceAll("\0", "\n");
  expect(await offered("stop", "")).toBe("words\nhello\t3 of 3 up\n");
  expect(await offered("move", "hello", "b")).toBe("words\nbob\talive\n");
  expect(await offered("deploy", "hello.ts", "--keep", "ev")).toBe("words\nevery-node\tone on each node\n");
  expect(await offered("deploy", "hello.ts", "--where", "")).toBe("words\ndisk=ssd\n");
});

test("leave waits for a busy agent to list the data that the node owns", async () => {
  hello.copies = [];
  cluster.agent("ann").answers.fleet = () => Bun.sleep(SECOND).then(fleet);
  const refusal = expect.stringContaining("ann owns the data of hello");
  expect(await cluster.cell(["leave"])).toMatchObject({ exit: 1, stderr: refusal });
});

test.each(["health", "leave"])("%s says so if the agent does not list the kept services", async (command) => {
  cluster.agent("ann").answers.fleet = () => Promise.reject(new CellError("INTERNAL", "broken"));
  const warning = expect.stringContaining(": the data of the cluster's services was not checked: broken");
  expect(await cluster.cell([command])).toMatchObject({ exit: 0, stderr: warning });
});
