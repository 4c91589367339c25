/**
 * Two public nodes and a board. Visitors find the site through unbound, while the public nodes stop and die in turn.
 *
 * @not in CI
 * @exclusive in a soak
 * @soak 5 minutes
 */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { join } from "node:path";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { ADDRESSES, INTERNET_ADDRESS, type Running, until } from "../harness/mod.ts";
import { OwnAuthority } from "../https/fixtures/own_authority.ts";
import { DnsStage, lacksDnsStage, ZONE } from "./fixtures/dns_stage.ts";
import type { Visit } from "./fixtures/visitors.ts";

setDefaultTimeout(240_000);

const HOST = "shop.example.com";
const PUBLIC = ["vps", "vps2"] as const;
type PublicMachine = (typeof PUBLIC)[number];
/** The visits of ten seconds, which outlast two lifetimes of an answer. */
const STEADY_VISITS = 100;

describe.skipIf(lacksDnsStage())("a site on a delegated name", () => {
  let stage: DnsStage;
  let visitors: Running;

  const visitsSince = (sinceMs: number): Visit[] =>
    visitors.stdout.split("\n").slice(0, -1).map((line): Visit => JSON.parse(line))
      .filter(({ atMs }) => atMs >= sinceMs).sort((one, other) => one.atMs - other.atMs);
  const failuresSince = (sinceMs: number): string[] =>
    visitsSince(sinceMs).filter(({ error }) => error)
      .map(({ atMs, address, error }) => `after ${atMs - sinceMs} ms at ${address}: ${error}`);
  const answerOf = async (machine: PublicMachine): Promise<string[]> =>
    (await stage.dig("datacenter", ADDRESSES[machine], `+short ${ZONE}`)).trim().split("\n").sort();

  async function untilBothServe(): Promise<void> {
    const sinceMs = Date.now();
    const serves = (machine: PublicMachine): boolean =>
      visitsSince(sinceMs).filter(({ address, error }) => address === ADDRESSES[machine] && !error).length >= 10;
    await until(() => PUBLIC.every(serves), () => `both to serve: ${failuresSince(sinceMs).at(-1)} ${visitors.stderr}`);
  }

  beforeAll(async () => {
    stage = await DnsStage.start({ hasSecondVps: true, rttMs: 30, nodes: { vps: {}, ann: {}, vps2: {} } }, PUBLIC);
    const ann = stage.home.node("ann");
    const authority = await OwnAuthority.create();
    const { cert, key } = await authority.issue(HOST);
    await ann.ok(["domains", "cert", HOST, ann.write("chain.pem", cert + key)]);
    ann.write("shop/index.ts", 'export default { fetch: () => new Response("Hello") };');
    ann.write("shop/cell.toml", `[cell.http]\nhosts = ["${HOST}"]\n`);
    await ann.ok(["deploy", "shop"]);
    await stage.publish([]);
    await stage.delegateAndPublish([`${HOST}. CNAME ${ZONE}.`]);
    const program = [process.execPath, join(import.meta.dir, "fixtures/visitors.ts")];
    const root = stage.client.write("root.pem", authority.root);
    visitors = stage.startOn("datacenter", [...program, HOST, INTERNET_ADDRESS, root]);
    await untilBothServe();
  });
  afterAll(() => stage?.[Symbol.asyncDispose]());

  test("a drain and reboot of each public node in turn fails no request", async () => {
    const sinceMs = Date.now();
    const ann = stage.home.node("ann");
    for (const [machine, other] of [PUBLIC, PUBLIC.toReversed()] as [PublicMachine, PublicMachine][]) {
      expect((await ann.ok(["drain", machine])).stderr).not.toContain("gateway. No other node stands in");
      expect(await answerOf(machine)).toEqual([ADDRESSES[other]]);
      // A drained node may go off at once, so the second one gets no time to shut down.
      await (machine === "vps" ? stage.home.shutDown(machine) : stage.home.cutPower(machine));
      await stage.home.boot(machine);
      await stage.home.node(machine).ok(["drain", machine, "--undo"]);
      await untilBothServe();
    }
    expect(failuresSince(sinceMs)).toEqual([]);
  });

  test("if all public nodes are drained, each still answers with itself", async () => {
    const sinceMs = Date.now();
    const ann = stage.home.node("ann");
    await ann.ok(["drain", "vps"]);
    expect((await ann.ok(["drain", "vps2"])).stderr).toContain(`no other public node serves, so ${ZONE} still leads`);
    expect(await answerOf("vps2")).toEqual([ADDRESSES.vps2]);
    for (const machine of PUBLIC) await ann.ok(["drain", machine, "--undo"]);
    await untilBothServe();
    expect(failuresSince(sinceMs)).toEqual([]);
  });

  test("a reboot without a drain fails no request", async () => {
    const sinceMs = Date.now();
    await stage.home.shutDown("vps2");
    await stage.home.boot("vps2");
    await untilBothServe();
    expect(failuresSince(sinceMs)).toEqual([]);
  });

  test("a gateway that is replaced or stopped fails no request", async () => {
    const sinceMs = Date.now();
    const vps = stage.home.node("vps");
    await vps.ok(["restart", "gateway"]);
    await vps.ok(["stop", "gateway"]);
    expect(await answerOf("vps2")).toEqual([ADDRESSES.vps2]);
    await vps.ok(["restart", "gateway"]);
    await untilBothServe();
    expect(failuresSince(sinceMs)).toEqual([]);
  });

  test("a drain that takes the cluster's gateway off a node fails no request", async () => {
    const sinceMs = Date.now();
    const vps2 = stage.home.node("vps2");
    await vps2.ok(["deploy", "gateway", "--keep", "every-node"]);
    const { stderr } = await vps2.ok(["drain", "vps2"]);
    expect(stderr).not.toContain("out of DNS");
    await until(async () => await stage.runOn("vps2", ["ss", "-Hlnt", "sport = :443"]) === "", "port 443 to close");
    await vps2.ok(["drain", "vps2", "--undo"]);
    await untilBothServe();
    expect(failuresSince(sinceMs)).toEqual([]);
  });

  test("after a public node has lost its power, every new request soon succeeds, with nobody's help", async () => {
    await until(() => visitsSince(0).at(-1)!.address === ADDRESSES.vps, "visitors at the node that will die");
    const cutAtMs = Date.now();
    await stage.home.cutPower("vps");
    await until(async () => (await answerOf("vps2")).join() === ADDRESSES.vps2, "the dead node to leave the answers");
    // A visit to the dead node takes 15 s to fail, so only a longer row of good ones shows that none is left.
    const lastBadMs = (): number => visitsSince(cutAtMs).findLast(({ error }) => error)?.atMs ?? cutAtMs;
    await until(() => visitsSince(lastBadMs() + 1).length >= 2 * STEADY_VISITS, "a row of good visits", 120_000);
    const outageMs = lastBadMs() - cutAtMs;
    console.log(`the last failed request began ${outageMs} ms after the power cut`);
    if (IS_SOAK) expect(outageMs).toBeLessThan(30_000);
    expect(new Set(visitsSince(lastBadMs() + 1).map(({ address }) => address))).toEqual(new Set([ADDRESSES.vps2]));
  });
});
