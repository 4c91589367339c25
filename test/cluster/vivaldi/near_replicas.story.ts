/** Each test goes on from the state that the one before has left. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { MINUTE } from "../../../lib/base/mod.ts";
import type { FleetStatus } from "../../../lib/service/agent_api/mod.ts";
import { until, whyNoWan } from "../../harness/mod.ts";
import { CONFIG, FarCaller, WHO } from "./far_caller_fixture.ts";

const NOTES = 'export async function save(): Promise<void> { await Bun.write("notes", "one"); }';

describe.skipIf(whyNoWan() !== undefined)("a kept service with near", () => {
  let sites: FarCaller;
  beforeAll(async () => void (sites = await FarCaller.start()));
  afterAll(() => sites?.[Symbol.asyncDispose]());

  const nodesOfWho = async (): Promise<string[]> => (await sites.home.discover("who")).map(({ node }) => node);

  test("gets a replica beside a far caller, which then calls that one, and no call fails", async () => {
    const { home, far } = sites;
    const [first] = await sites.calls();
    expect(await nodesOfWho()).toEqual([home.name]);
    const isNear = async () => (await sites.calls()).every(({ pid }) => pid !== first!.pid);
    await until(isNear, "the calls to go to a new instance", 3 * MINUTE);

    const reason = new RegExp(
      `${far.name}: [\\d.]+ calls/s went \\d+ ms to ${home.name}; started on ${far.name}, 0 ms`,
    );
    for (const node of [home, far]) {
      let why = "";
      const explains = async () => {
        [{ stdout: why }] = await Promise.all([node.ok(["scale", "who", "--why"]), sites.calls()]);
        return reason.test(why) && why.startsWith("who: wanted 2, within 20 ms of its callers: 1 to 2 in the cluster");
      };
      await until(explains, () => `the reason on ${node.name}: ${why}`);
    }
    await until(async () => {
      const [{ services }] = await Promise.all([home.ask<FleetStatus>("fleet"), sites.calls()]);
      return services.find(({ name }) => name === "who")!.holders.some(({ node, near }) =>
        node === far.name && reason.test(near ?? "")
      );
    }, "the fleet's status to mark the replica");
  });

  test("wakes its kept replica for callers beside it, although the near replica could answer them", async () => {
    const { home, far } = sites;
    home.write("who/cell.toml", `${CONFIG}min_replicas = 0\n`);
    await Promise.all([home.ok(["deploy", home.write("who/who.ts", WHO)]), sites.calls()]);
    await until(async () => await sites.calls() && (await nodesOfWho()).join() === far.name, "the kept one to sleep");
    await until(async () => {
      await Promise.all([home.ok(["call", "who", "pid"]), sites.calls()]);
      return (await nodesOfWho()).length === 2;
    }, "the kept replica to wake");
  });

  test("loses the near replica when the calls have ended", async () => {
    const holders = async () =>
      (await sites.home.ask<FleetStatus>("fleet")).services.find(({ name }) => name === "who")!.holders.map((
        { node },
      ) => node);
    await until(async () => (await holders()).join() === sites.home.name, "the near replica to end");
    expect((await sites.calls()).length).toBeGreaterThan(0);
  });

  test.each([
    ['keep = "exactly-one"', "it is exactly-one"],
    ['keep = "every-node"', "it is every-node"],
    ["[cell.data]", "it has data"],
    ['keep = 1\n[cell.routing]\nstrategy = "round-robin"', "do not prefer a near instance"],
  ])("is refused beside %j", async (setting, reason) => {
    const { home } = sites;
    home.write("other/cell.toml", `[cell.cluster]\nnear = "20ms"\n${setting}\n`);
    const source = home.write("other/other.ts", "export const one = (): number => 1;");
    expect(await home.cell(["deploy", source])).toMatchObject({ exit: 1, stderr: expect.stringContaining(reason) });
  });

  test("is refused for a service that has files, also one that was deployed by hand", async () => {
    const { home } = sites;
    await home.ok(["deploy", home.write("notes/notes.ts", NOTES)]);
    await home.ok(["call", "notes", "save"]);
    home.write("notes/cell.toml", '[cell.cluster]\nkeep = 1\nnear = "20ms"\n');
    expect(await home.cell(["deploy", "notes/notes.ts"])).toMatchObject({
      exit: 1,
      stderr: expect.stringContaining(`it has files in data/notes on ${home.name}`),
    });
  });
});
