/** A VPS with two boards at home: the deploy's advice, and a takeover at home while the VPS goes on. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { PUBLIC_OPTIONS } from "../gateway/public/public_setup.ts";
import { INTERNET_ADDRESS } from "../harness/home_network.ts";
import { type ClusterNode, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { startNamespaceRelay } from "../harness/namespace_relay.ts";
import { Receiver } from "../notify/receiver.ts";

const WAIT_MS = 3 * MINUTE;
const LIMIT_MS = 2 * WAIT_MS;
const WEBHOOK_PORT = 8080;
const TWO_LINES = '  failover = "manual"\n  min_copies = 1';
let stage: HomeStage;
let vps: ClusterNode;
let ann: ClusterNode;
/** The folder with the VPS's history. */
let fork: string;
/** Bob has that history too, if it has reached the VPS before either heard of the takeover. */
let forkOfBob: string | undefined;

/** Repeats a command until its output matches, and returns the match. */
async function untilSaid(node: ClusterNode, command: string, pattern: RegExp): Promise<RegExpExecArray> {
  let said = "";
  const matches = async (): Promise<boolean> => {
    const { stdout, stderr } = await node.cell(command.split(" "));
    return pattern.test(said = stdout + stderr);
  };
  await until(matches, () => `${pattern} from cell ${command} on ${node.name}: ${said}`, WAIT_MS);
  return pattern.exec(said)!;
}

async function untilInSync(owner: ClusterNode): Promise<void> {
  await untilSaid(owner, "data orders", new RegExp(`${owner.name} +owner.*\n.*in sync.*\n.*in sync`));
}

describe.skipIf(whyNoHomeStage() !== undefined)("data on a VPS, with copies at home", () => {
  beforeAll(async () => {
    stage = await HomeStage.start();
    vps = stage.node("vps");
    ann = stage.node("ann");
    await vps.ok(["deploy", "gateway", ...PUBLIC_OPTIONS]);
    await untilNodeSpecsKnown(stage.cluster.nodes);
  }, LIMIT_MS);
  afterAll(() => stage[Symbol.asyncDispose](), LIMIT_MS);

  test("a deploy on either side of the router names the two lines, and the data starts on the VPS", async () => {
    for (const node of [vps, ann]) {
      node.write("orders/orders.ts", readFileSync(join(import.meta.dir, "../../examples/orders/orders.ts"), "utf8"));
      node.write("orders/cell.toml", "[cell.data]\ncopies = 3");
      await untilSaid(node, "deploy orders --dry-run", new RegExp(`ann and bob.*\n${TWO_LINES}`));
    }
    ann.write("orders/cell.toml", `[cell.data]\ncopies = 3\n${TWO_LINES}`);
    expect((await ann.ok(["deploy", "orders"])).stderr).not.toContain("behind one router");
    await untilInSync(vps);
    await vps.call("orders", "place", "shared");
  }, LIMIT_MS);

  test("a takeover from an owner that is cut off warns of two owners, and says which writes it leaves", async () => {
    stage.network.switchOff("router");
    await vps.call("orders", "place", "outside");
    for (const name of ["vps", "bob"]) await stage.cluster.untilSeen(ann, name, "failed");
    const { exit, stderr } = await ann.cell(["data", "takeover", "orders", "--from", "ann"]);
    expect(exit).toBe(2);
    expect(stderr).toMatch(/ann last received changes at \d{4}-.* may exist only on bob and vps/);
    expect(stderr).toContain("two owners would both answer");
    await ann.ok(["data", "takeover", "orders", "--from", "ann", "--yes"]);
    await untilSaid(ann, "call orders list", /shared/);
    await ann.call("orders", "place", "inside");
  }, LIMIT_MS);

  test("after the first contact the old owner follows, and its history fails health and is posted", async () => {
    stage.network.switchOn("router");
    await untilInSync(ann);
    expect(await vps.call<string>("orders", "list")).toBe("shared\ninside");
    const path = join(vps.home, "receiver.sock");
    using receiver = new Receiver(path);
    const route = { from: { host: INTERNET_ADDRESS, port: WEBHOOK_PORT }, to: { path } };
    await using _relay = await startNamespaceRelay(stage.network.namespacePath("datacenter"), [route]);
    await vps.ok(["notify", "add", `http://${INTERNET_ADDRESS}:${WEBHOOK_PORT}/`]);
    const posted = (): string => receiver.messages.join("\n");
    await until(() => posted().includes("two histories"), () => `a notification: ${posted()}`, WAIT_MS);
    const { exit, stdout, stderr } = await ann.cell(["health", "--all"]);
    const folders = [...(stdout + stderr).matchAll(/`cell data push orders (\S+)`/g)].map(([, folder]) => folder!);
    forkOfBob = folders.find((folder) => folder.startsWith(stage.node("bob").home));
    const others = folders.filter((folder) => folder !== forkOfBob);
    expect([exit, others]).toEqual([1, [expect.stringContaining(vps.home)]]);
    fork = others[0]!;
  }, LIMIT_MS);

  test("either history can become the data, and health passes once the folder is moved away", async () => {
    const { replaced } = await vps.json<{ replaced: string }>(["data", "push", "orders", fork, "--yes", "--json"]);
    await untilSaid(ann, "call orders list", /shared\S*\s?outside/);
    await ann.ok(["data", "push", "orders", replaced, "--yes"]);
    await untilSaid(ann, "call orders list", /shared\S*\s?inside/);
    renameSync(fork, join(vps.folder, "history"));
    if (forkOfBob !== undefined) renameSync(forkOfBob, join(stage.node("bob").folder, "history"));
    await untilSaid(ann, "health --all", /^healthy/m);
  }, LIMIT_MS);

  test("an owner that was off during the takeover has no second history", async () => {
    await ann.call("orders", "place", "copied");
    await untilInSync(ann);
    await stage.cutPower("ann");
    await stage.cluster.untilSeen(vps, "ann", "failed");
    await vps.ok(["data", "takeover", "orders", "--from", "vps", "--yes"]);
    await untilSaid(vps, "call orders list", /copied/);
    await vps.call("orders", "place", "later");
    await stage.boot("ann");
    await untilInSync(vps);
    expect((await vps.ok(["data", "orders"])).stderr).not.toContain("two histories");
  }, LIMIT_MS);
});
