/** A deploy says what it changes, opens nothing in silence, and takes its settings back if it fails. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { DeployChange, InstanceStatus, KeptRelease, ScalingReport } from "../../lib/service/agent_api/mod.ts";
import { until } from "../harness/mod.ts";
import { NodeMachine } from "./harness/mod.ts";

const source = (answer: number): string => `export const balance = (): number => ${answer};`;
const CLOSED = '[cell.access]\nallow = ["teller"]\n[cell.capsid]\n';
const TARGETS = [["node", []], ["spread", ["--spread", "node", "-i", "1"]], ["kept", ["--keep", "1"]]] as const;

let machine: NodeMachine;

beforeAll(async () => {
  machine = await NodeMachine.up();
});

afterAll(() => machine[Symbol.asyncDispose]());

/** Writes a folder of its own, with a cell.toml if `config` is given, and returns the command that deploys it. */
function deployOf(name: string, code: string, config?: string): string[] {
  const folder = `${name}-${Bun.hash(`${code}${config}`)}`;
  if (config !== undefined) machine.write(`${folder}/cell.toml`, config);
  return ["deploy", machine.write(`${folder}/index.ts`, code), "--name", name, "--observe", "0"];
}

test.concurrent.each(TARGETS)("a service on the target %s is never opened in silence", async (name, flags) => {
  const isOpen = async () => (await machine.cell(["call", name, "balance"])).exit === 0;
  await machine.ok([...deployOf(name, source(1), CLOSED), ...flags, "-e", "URL=hunter2", "-e", "MODE=a"]);

  const bare = await machine.ok([...deployOf(name, source(2)), ...flags]);
  expect(bare.stderr).toContain("keeps [cell.access] of the release before");
  expect(bare.stderr).not.toContain(`${name} changes`);
  expect(await isOpen()).toBe(false);

  const opening = [
    ...deployOf(name, source(3), '[cell.env]\nMODE = "b"\n[cell.capsid]\nsandbox = "off"\n'),
    ...flags,
    "--max",
    "3",
    "--json",
  ];
  opening.push("--unset-env", "URL");
  const dry = await machine.ok([...opening, "--dry-run"]);
  expect(await machine.cell(opening)).toMatchObject({ exit: 2, stderr: expect.stringContaining("add --yes") });
  expect(await isOpen()).toBe(false);
  const real = await machine.ok([...opening, "--yes"]);
  expect(await isOpen()).toBe(true);
  for (const { stdout, stderr } of [dry, real]) {
    for (const words of ["opens to every caller", "see the whole machine", "loses variables: URL", "changes MODE"]) {
      expect(stderr).toContain(words);
    }
    expect(stdout + stderr).not.toContain("hunter2");
    expect((JSON.parse(stdout) as { changes: DeployChange[] }).changes).toMatchObject([
      { key: "package" },
      { key: "sandbox", before: "own files", after: "none" },
      { key: "biology.max_replicas", before: null, after: "3" },
      { key: "capsid.sandbox", before: null, after: "off" },
      { key: "access.allow", before: '["teller"]', after: null },
      { key: "env.MODE", before: "(hidden)", after: "(hidden)" },
      { key: "env.URL", after: null },
    ]);
  }

  expect((await machine.ok(["rollback", name])).stderr).not.toContain("keeps its present");
  expect(await isOpen()).toBe(false);
  expect((await machine.ok(["rollback", name])).stderr).toContain("keeps its present access list and sandbox");
  expect(await isOpen()).toBe(false);
});

test.concurrent.each(TARGETS)(
  "variables of options stay on the target %s, and a deleted line goes",
  async (target, flags) => {
    const name = `variables-${target}`;
    const code = 'export const all = (): string => ["A", "B", "C"].map((name) => process.env[name] ?? "-").join("");';
    const after = async (config: string, ...options: string[]): Promise<string> => {
      await machine.ok([...deployOf(name, code, config), ...flags, ...options]);
      return await machine.json<string>(["call", name, "all", "--json"]);
    };
    expect(await after('[cell.env]\nA = "a"', "-e", "A=1", "-e", "B=2")).toBe("12-");
    expect(await after('[cell.env]\nA = "a"', "-e", "C=3")).toBe("123");
    expect(await after('[cell.env]\nA = "a"', "-e", "A=a", "--unset-env", "B")).toBe("a-3");
    expect(await after("")).toBe("--3");
  },
);

test.concurrent("a dry run deploys nothing, and fails where the deploy would be refused", async () => {
  const first = deployOf("dry", source(1));
  expect((await machine.ok([...first, "--dry-run"])).stderr).toContain("dry would be deployed for the first time");
  expect((await machine.status()).services.map(({ name }) => name)).not.toContain("dry");
  await machine.ok(first);
  expect((await machine.ok([...first, "--dry-run"])).stderr).toContain("has this code and these settings already");
  const breaking = await machine.cell([...deployOf("dry", 'export const balance = (): string => "";'), "--dry-run"]);
  expect(breaking).toMatchObject({ exit: 1, stderr: expect.stringContaining("1 change breaks") });
  const canary = [...deployOf("dry", source(2), '[cell]\nswap = "after"\n'), "--canary", "5%", "--dry-run"];
  expect((await machine.cell(canary)).stderr).toContain("never runs beside the release before");
});

test.concurrent("a release that fails takes its scaling rules and its numbers back", async () => {
  await machine.ok(deployOf("scaled", source(1), "[cell.biology]\nmax_replicas = 4\nrps_target = 50\n"));
  const broken = `${source(2)}\nexport const backlog = (): number => 0;\nthrow new Error("broken");`;
  const config = '[cell.biology]\nmin_replicas = 2\nmax_replicas = 6\nmetric = "backlog"\nmetric_target = 10\n';
  expect((await machine.cell(deployOf("scaled", broken, config))).stderr).toContain("rolled back");
  const report = await machine.json<ScalingReport>(["scale", "scaled", "--why", "--json"]);
  expect(report).toMatchObject({ min: 1, max: 4 });
  expect(report.rules).toEqual({ rpsTarget: 50 });
});

test.concurrent("the old release keeps its number of instances while the new one is on trial", async () => {
  const noting = `import { appendFileSync } from "node:fs";\nappendFileSync("starts", "x");\n${source(1)}`;
  await machine.ok(deployOf("single", noting));
  await machine.ok([...deployOf("single", source(2)), "-i", "3", "--observe", "5m", "--detach"]);
  const upOf = async (release: number) =>
    (await machine.json<InstanceStatus[]>(["call", "nucleus", "instances"]))
      .filter((one) => one.instance.startsWith("single@") && one.release === release && one.state === "up").length;
  await until(async () => await upOf(2) === 3, "the new release to be up");
  expect(await upOf(1)).toBe(1);
  expect(readFileSync(join(machine.home, "data/single/starts"), "utf8")).toBe("x");
});

test("a deploy whose agent goes down does not call its release rolled back", async () => {
  await using own = await NodeMachine.up();
  await own.deploy("tried", source(1));
  const deploy = own.cell(["deploy", own.write("next.ts", source(2)), "--name", "tried", "--observe", "10m"]);
  await until(async () => (await own.instances("tried")).length === 2, "the trial to begin");
  await own.ok(["down"]);
  const { exit, stderr } = await deploy;
  expect(exit).not.toBe(0);
  expect(stderr).not.toContain("rolled back");
});

test.concurrent("secrets from /dev/null are refused as an empty file", async () => {
  const { stderr } = await machine.cell(["secret", "set", "empty", "--new", "--env-file", "/dev/null"]);
  expect(stderr).toContain("/dev/null has no line NAME=VALUE");
});

test.concurrent("a release that has passed is not blamed for the next one, which waited for it", async () => {
  await machine.ok(deployOf("queued", source(1)));
  machine.write("one.env", "A=1\n");
  const secret = machine.cell(["secret", "set", "queued", "--env-file", "one.env"]);
  await until(
    async () => (await machine.json<KeptRelease[]>(["rollback", "queued", "--list", "--json"]))[0]!.number === 2,
    "the trial of the secret to begin",
  );
  expect((await machine.cell(deployOf("queued", `${source(2)}\nthrow new Error("broken");`))).exit).toBe(1);
  expect(await secret).toMatchObject({ exit: 0 });
});

test.concurrent("several files of variables count together, and the last one wins", async () => {
  const files = ["A=1\nB=1\n", "B=2\n"].flatMap((text, index) => ["--env-file", machine.write(`${index}.env`, text)]);
  const code = "export const all = (): string => `${process.env.A} ${process.env.B}`;";
  await machine.ok([...deployOf("files", code), ...files]);
  await machine.ok(deployOf("hidden", code));
  await machine.ok(["secret", "set", "hidden", ...files]);
  for (const name of ["files", "hidden"]) expect(await machine.json<string>(["call", name, "all"])).toBe("1 2");
});

const seeing = (version: number): string => `export const seen = (): string => "v${version} " + process.env.KEY;`;
const ONE_AND_KEPT = [["one", []], ["many", ["--keep", "1"]]] as const;

test.concurrent.each(ONE_AND_KEPT)("a secret wins over a variable, and is no rollback (%s)", async (kind, flags) => {
  const name = `secret-${kind}`;
  const deploy = [...deployOf(name, seeing(1)), ...flags];
  await machine.ok(deploy);
  await machine.ok(["secret", "set", name, "KEY"], { stdin: "k" });
  const { stderr } = await machine.ok([...deploy, "-e", "KEY=plain", "-e", "OTHER=1", "--dry-run"]);
  expect([stderr, (await machine.ok(["rollback", name, "--list"])).stdout]).toEqual([
    expect.stringMatching(/variables: adds OTHER\n.*the secret KEY wins over the variable/),
    expect.stringContaining("current, release 1 with other secrets"),
  ]);
});

test.concurrent.each(ONE_AND_KEPT)("a deploy takes no variables from a release on trial (%s)", async (kind, flags) => {
  const name = `untried-${kind}`;
  await machine.ok([...deployOf(name, seeing(1)), ...flags, "-e", "KEY=tried"]);
  await machine.ok([...deployOf(name, seeing(2)), "-e", "KEY=untried", "--observe", "5m", "--detach"]);
  const { stderr } = await machine.ok(deployOf(name, seeing(3)));
  expect(await machine.json<string>(["call", name, "seen"])).toBe("v3 tried");
  expect(stderr).toContain("not those of the release on trial");
});

test.concurrent("without a cell.toml, a deploy over an unreadable package may only repair it", async () => {
  const damage = async (deploy: string[]): Promise<void> => {
    const { package: sha256 } = await machine.json<{ package: string }>([...deploy, "--json"]);
    rmSync(join(machine.home, "packages", sha256), { recursive: true });
  };
  await damage(deployOf("unread", source(1)));
  await machine.ok(deployOf("unread", source(1)));
  await damage(deployOf("unread", source(2), CLOSED));
  expect(await machine.cell(deployOf("unread", source(2)))).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("the package of the release before cannot be read"),
  });
  // With a cell.toml, the user decides.
  const { exit, stderr } = await machine.cell(deployOf("unread", source(3), "[cell]\n"));
  expect([exit, stderr]).toEqual([2, expect.stringMatching(/may lose its protections.*add --yes/s)]);
});
