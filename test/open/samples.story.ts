/** Hosts for which the author does not vouch, and the samples by which a caller checks them. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Lending } from "../../lib/service/agent_api/mod.ts";
import { lacksLevel } from "../agent/sandbox/skip_unsupported_levels.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { deployDht } from "./calling_fixture.ts";

const LEND = ["lend", "alice", "--memory", "512MB", "--cpu", "100%", "--disk", "1GB", "--yes"];
/** `place` claims to be pure, and is not. To a caller, a host that runs it looks like a liar. */
const SOURCE = `import { method } from "cell";
const PLACE = crypto.randomUUID();
export const square = method({ pure: true }, (n: number): number => n * n);
export const place = method({ pure: true }, (): string => PLACE);
export const secret = (text: string): number => text.length;
`;
/** With so many calls, the chance that none is a sample is below one in a billion. */
const CALLS = 200;

describe.skipIf(lacksLevel("bubblewrap"))("a service whose only host has no vouch", () => {
  let homes: TestCluster;
  let bob: ClusterNode;
  const refusalOf = async (...args: string[]): Promise<string> =>
    (await bob.cell(["call", "alice/math", ...args])).stderr;
  const answersTo = async (call: string): Promise<string[]> => {
    const script = `import * as math from "cell:alice/math";
      for (let n = 0; n < ${CALLS}; n++) console.log(String(await math.${call}.catch((error) => error.code)));`;
    return (await bob.ok(["run", bob.write("ask.ts", script)])).stdout.trim().split("\n");
  };

  beforeAll(async () => {
    homes = TestCluster.ofHomes({ alice: {}, bob: {}, carol: {} });
    const alice = homes.node("alice");
    bob = homes.node("bob");
    await Promise.all(homes.nodes.map((node) => node.up()));
    const bootstrap = `127.0.0.1:${await deployDht(alice)}`;
    alice.write("math/cell.toml", '[cell.access]\nallow = ["*@*"]\n');
    alice.write("math/math.ts", SOURCE);
    const publish = ["registry", "publish", "math", "--open", "--any-host", "--json"];
    const { authority } = await alice.json<{ authority: string }>(publish);
    for (const node of [bob, homes.node("carol")]) {
      await deployDht(node, bootstrap);
      await node.ok(["registry", "trust", "alice", authority]);
    }
    await until(async () => (await homes.node("carol").cell(LEND)).exit === 0, "the history");
  });
  afterAll(() => homes[Symbol.asyncDispose]());

  test("a caller that takes no samples keeps to vouched hosts", async () => {
    await until(async () => (await refusalOf("square", "3")).includes("does not vouch for the host"), "the refusal");
  });

  test("with samples, any host answers a pure method, and no other", async () => {
    await bob.ok([...LEND, "--samples"]);
    expect(await bob.call<number>("alice/math", "square", "3")).toBe(9);
    expect(await answersTo("square(n)")).toEqual(Array.from({ length: CALLS }, (_, n) => String(n * n)));
    expect((await homes.node("carol").ok(["lend"])).stdout).toContain("running");
    expect(await refusalOf("secret", "hunter2")).toContain("does not vouch for the host");
    expect(bob.pids().filter((pid) => readFileSync(`/proc/${pid}/cmdline`, "utf8").includes("__host"))).toEqual([]);
    expect((await bob.ok(["logs", "nucleus"])).stdout).not.toContain("serving open releases");
  });

  test("a host that still runs the release before is not dropped", async () => {
    const alice = homes.node("alice");
    appendFileSync(join(bob.home, "node.toml"), '[registry]\nmin_age = "1s"\n');
    const script = `import { square } from "cell:alice/math";
      for (;;) console.log(String(await square(3).catch((error) => error.code)));`;
    const running = bob.start(["run", bob.write("loop.ts", script)]);
    await until(() => running.stdout.includes("9"), "an answer");
    alice.write("math/math.ts", SOURCE.replace("n * n", "n * n + 1"));
    await alice.ok(["registry", "publish", "math", "--open", "--any-host"]);
    const releaseOfSamples = async (): Promise<number | null> =>
      (await bob.json<Lending[]>(["lend", "--json"]))[0]!.services[0]!.release;
    // A lender asks for news once a minute.
    await until(async () => await releaseOfSamples() === 2, "the update", 120_000);
    await until(() => running.stdout.includes("NOT_FOUND"), "the caller to leave the host");
    running.kill();
    expect(existsSync(join(bob.home, "registry/dropped-hosts.json"))).toBe(false);
    await alice.ok(["registry", "withdraw", "math", "2"]);
    await bob.ok(["lend", "alice", "--remove"]);
    await bob.ok([...LEND, "--samples"]);
    await until(async () => await releaseOfSamples() === 1, "the earlier release");
  });

  test("a host that answers wrongly is dropped, also for later callers and after a reboot", async () => {
    const answers = await answersTo("place()");
    expect(answers.at(-1)).toBe("NOT_FOUND");
    expect(readFileSync(join(bob.home, "registry/dropped-hosts.json"), "utf8")).toContain("127.0.0.1");
    expect((await bob.ok(["logs", "nucleus"])).stdout).toContain("its answer differed from a sample");
    await bob.kill();
    await bob.up();
    await until(async () => (await refusalOf("square", "3")).includes("does not vouch for the host"), "the refusal");
  });
});
