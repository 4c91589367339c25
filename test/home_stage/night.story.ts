/**
 * A night of five accidents and a reboot of all machines. In the morning, `cell history` has each of them, at its
 * time and with its cause. CELL_SEED chooses their order and their victims. The story prints the night and the timeline.
 */
import { expect, test } from "bun:test";
import { chownSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { Random } from "../../lib/base/sim/mod.ts";
import type { HistoryEntry, InstanceStatus, KeptService } from "../../lib/service/agent_api/mod.ts";
import type { Timeline } from "../../lib/service/history/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { ClusterNode, HomeStage, lacksSsh, SshServer, until, whyNoHomeStage } from "../harness/mod.ts";

const SEED = Number(process.env["CELL_SEED"] ?? 1);
const MACHINES = ["vps", "ann", "bob"] as const;
const WAIT_MS_MAX = 2 * MINUTE;
const WEB = `export function ping(): string { return "pong"; }\n`;
const MAILER = `import { existsSync } from "node:fs";
if (existsSync("damaged")) throw new Error("the mail queue is damaged");
${WEB}`;

interface Night {
  readonly stage: HomeStage;
  readonly vps: ClusterNode;
  /** The node of the service `mailer`. */
  readonly mailHost: ClusterNode;
}

/** The story of an accident, and the lines that it has to leave. */
interface Outcome {
  readonly truth: string;
  readonly lines: readonly object[];
}

const saying = (text: string): unknown => expect.stringContaining(text);
const A_LENGTH: unknown = expect.any(Number);

function git(node: ClusterNode, ...args: string[]): void {
  const command = ["git", "-c", "user.name=T", "-c", "user.email=t@example.com", ...args];
  const cwd = join(node.folder, "web");
  const owner = statSync(node.home).uid;
  // Git refuses the repository of another user.
  chownSync(cwd, owner, owner);
  const asOwner = ["nsenter", `--setuid=${owner}`, `--setgid=${owner}`, ...command];
  const env = { PATH: process.env["PATH"], HOME: node.folder };
  expect(Bun.spawnSync(asOwner, { cwd, env }).stderr.toString()).toBe("");
}

async function commitAndDeploy(node: ClusterNode, subject: string, source: string, user: string): Promise<unknown> {
  node.write("web/index.ts", source);
  git(node, "init", "-q");
  git(node, "add", ".");
  git(node, "commit", "--allow-empty", "-qm", subject);
  const placement = ["--keep", "1", "--where", "node!=vps", "--replace-after", "1s"];
  return (await node.cell(["deploy", "./web", ...placement], { env: { USER: user, SUDO_USER: "" } })).exit;
}

/** Does something, and waits until `node` has recorded each of the `wanted` entries. */
async function untilRecorded(node: ClusterNode, act: () => unknown, ...wanted: Partial<HistoryEntry>[]): Promise<void> {
  const since = new Date();
  await act();
  let entries: HistoryEntry[] = [];
  await until(
    async () => {
      entries = await node.ask("history", { since });
      return wanted.every((one) => entries.some((entry) => Bun.deepMatch(one, entry)));
    },
    () => `${JSON.stringify(wanted)} on ${node.name}, which has ${Bun.inspect(entries)}`,
    WAIT_MS_MAX,
  );
}

/** Waits until all nodes see each other and agree on the board that runs `web`, and returns that board. */
function untilCalm(stage: HomeStage): Promise<"ann" | "bob"> {
  const viewOf = async (node: ClusterNode): Promise<string> => {
    const isWhole = (await node.members()).every(({ state }) => state === "alive");
    const { holders } = await node.ask<KeptService>("kept", "web");
    return isWhole ? holders.map((holder) => `${holder.node} ${holder.state}`).join() : "";
  };
  return until(
    async () => {
      const views = await Promise.all(stage.cluster.nodes.map(viewOf));
      return (["ann", "bob"] as const).find((board) => views.every((view) => view === `${board} up`));
    },
    "the cluster to be whole",
    WAIT_MS_MAX,
  );
}

async function badDeploy({ vps }: Night): Promise<Outcome> {
  const subject = "Load the price list at the start";
  expect(await commitAndDeploy(vps, subject, `${WEB}throw new Error("prices.csv is missing");`, "mia")).toBe(1);
  return {
    truth: `mia deployed "${subject}" to web; it failed because prices.csv is missing, and was undone`,
    lines: [
      { kind: "deploy", release: 2, user: "mia", commit: expect.objectContaining({ subject, isDirty: false }) },
      { kind: "undone", service: "web", text: saying("prices.csv is missing") },
    ],
  };
}

async function powerCut({ stage, vps }: Night): Promise<Outcome> {
  const node = await untilCalm(stage);
  await untilRecorded(vps, () => stage.cutPower(node), { kind: "failover" });
  expect((await vps.ok(["history"])).stderr).toContain(`node ${node} could not be asked`);
  await stage.boot(node);
  return {
    truth: `${node} lost its power, and web failed over to the other board`,
    lines: [
      { kind: "node-lost", node, seenBy: MACHINES.filter((other) => other !== node).sort() },
      { kind: "failover", service: "web", text: saying(`from ${node}`), lengthMs: A_LENGTH },
      { kind: "node-started", node, text: saying("power cut"), lengthMs: A_LENGTH },
    ],
  };
}

async function routerOutage({ stage, vps }: Night): Promise<Outcome> {
  const ofBoards = (kind: string): Partial<HistoryEntry>[] => ["ann", "bob"].map((node) => ({ kind, node }));
  await untilRecorded(vps, () => stage.network.switchOff("router"), ...ofBoards("node-lost"));
  await untilRecorded(vps, () => stage.network.switchOn("router"), ...ofBoards("node-back"));
  return {
    truth: "the home's router was off, so vps, ann and bob kept running but could not reach each other",
    lines: ofBoards("node-back").map((line) => ({ ...line, text: saying("the network was cut") })),
  };
}

async function crashLoop({ mailHost }: Night): Promise<Outcome> {
  const marker = mailHost.write("home/data/mailer/damaged", "");
  const code = "instance-crash-looping";
  const pid = await until(async () => {
    const instances = await mailHost.ask<InstanceStatus[]>("instances");
    return instances.find(({ service, state }) => service === "mailer" && state === "up")?.pid ?? undefined;
  }, "mailer to run");
  await untilRecorded(mailHost, () => process.kill(pid, "SIGKILL"), { kind: "finding-opened", code });
  await untilRecorded(mailHost, () => rmSync(marker), { kind: "finding-closed", code });
  return {
    truth: `mailer on ${mailHost.name} was killed, and crashed at each start until its damaged mail queue was repaired`,
    lines: [
      { kind: "crash", node: mailHost.name, text: saying("killed by SIGKILL") },
      { kind: "crash", text: saying("the mail queue is damaged"), repeats: expect.any(Number) },
      { kind: "finding-closed", code, lengthMs: A_LENGTH },
    ],
  };
}

async function removedSecret({ mailHost }: Night): Promise<Outcome> {
  const env = { USER: "tom", SUDO_USER: "" };
  const finding = { kind: "finding-opened", code: "secret-missing" };
  await untilRecorded(
    mailHost,
    () => mailHost.ok(["secret", "rm", "mailer", "SMTP_PASSWORD", "--yes"], { env }),
    finding,
  );
  return {
    truth: "tom removed the secret SMTP_PASSWORD, which mailer needs",
    lines: [{ kind: "secret", service: "mailer", user: "tom", text: saying("SMTP_PASSWORD removed") }, finding],
  };
}

async function rebootAll({ stage, vps }: Night): Promise<Outcome> {
  await Promise.all(MACHINES.map((machine) => stage.node(machine).ok(["down"])));
  expect((await vps.ok(["history"])).stdout).toContain("shut down in order");
  await Promise.all(MACHINES.map((machine) => stage.cutPower(machine)));
  await Promise.all(MACHINES.map((machine) => stage.boot(machine)));
  return {
    truth: "all machines were rebooted in order",
    lines: MACHINES.flatMap((
      node,
    ) => [{ kind: "node-stopped", node }, { kind: "node-started", node, lengthMs: A_LENGTH }]),
  };
}

async function deployServices({ stage, vps, mailHost }: Night): Promise<void> {
  await untilNodeSpecsKnown(stage.cluster.nodes);
  expect(await commitAndDeploy(vps, "Open the shop", WEB, "tom")).toBe(0);
  // Another commit of the same package is no release.
  expect(await commitAndDeploy(vps, "Change nothing", WEB, "tom")).toBe(0);
  mailHost.write("mailer/index.ts", MAILER);
  mailHost.write("mailer/cell.toml", '[cell]\nsecrets = ["SMTP_PASSWORD"]');
  await mailHost.ok(["secret", "set", "mailer", "SMTP_PASSWORD", "--new"], { stdin: "hunter2" });
  await mailHost.ok(["deploy", "./mailer"]);
}

test.skipIf(whyNoHomeStage() !== undefined || lacksSsh())(`the history tells the night of seed ${SEED}`, async () => {
  const random = new Random(SEED);
  await using stage = await HomeStage.start();
  const vps = stage.node("vps");
  const night = { stage, vps, mailHost: stage.node(random.pick(MACHINES)) };
  await deployServices(night);

  const accidents = [badDeploy, powerCut, routerOutage, crashLoop, removedSecret];
  const order = [...accidents].flatMap(() => accidents.splice(random.integer(0, accidents.length - 1), 1));
  const played: (Outcome & { from: Date; to: Date })[] = [];
  for (const accident of [...order, rebootAll]) {
    const from = new Date();
    const outcome = await accident(night);
    await untilCalm(stage);
    played.push({ ...outcome, from, to: new Date() });
  }

  await using ssh = SshServer.onStage(stage);
  await using laptop = new ClusterNode("laptop");
  const { stdout, stderr } = await laptop.ok(["history", "--since", "yesterday", "--remote", "vps"], { env: ssh.env });
  for (const { from, to, truth } of played) console.log(`${from.toISOString()} to ${to.toISOString()}: ${truth}`);
  console.log(stdout + stderr);
  expect(stdout).toMatch(/release 1 deployed by tom, commit \w{7}: Open the shop\n/);
  expect(stdout).not.toMatch(/hunter2|Change nothing/);

  const { entries, unasked } = await stage.node("bob").json<Timeline>(["history", "--json"]);
  expect(unasked).toEqual([]);
  for (const { from, to, truth, lines } of played) {
    const during = entries.filter(({ at }) => new Date(at) >= from && new Date(at) <= to);
    for (const line of lines) expect(during, truth).toContainEqual(expect.objectContaining(line));
  }
  expect(entries.find(({ text }) => text === "SMTP_PASSWORD set")?.user).toBeString();
  const places = entries.filter(({ kind, service }) => service === "web" && ["move", "failover"].includes(kind));
  expect(places.filter(({ node }, index) => node === places[index - 1]?.node)).toEqual([]);
  const ofWeb = (await vps.json<Timeline>(["history", "web", "--json"])).entries.map(({ kind }) => kind);
  expect(ofWeb.filter((kind) => ["deploy", "undone", "secret"].includes(kind))).toEqual(["deploy", "deploy", "undone"]);
}, 10 * MINUTE);
