/** The open network from publishing to the author's disappearance, with nothing but the commands of the manual. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Lending } from "../../lib/service/agent_api/mod.ts";
import { lacksLevel } from "../agent/sandbox/skip_unsupported_levels.ts";
import { type ClusterNode, CommandMachine, Lan, TestCluster, until, whyNoLan } from "../harness/mod.ts";
import { untilHosts } from "./calling_fixture.ts";

const EXAMPLES = join(import.meta.dir, "../../examples");
const LIMITS = ["--memory", "512MB", "--cpu", "100%", "--disk", "1GB", "--yes"];
const isSkipped = whyNoLan() !== undefined || lacksLevel("bubblewrap");

describe.skipIf(isSkipped)("five unrelated homes on one LAN", () => {
  let lan: Lan;
  let homes: TestCluster;
  let key: string;
  const typed: { who: string; args: string[] }[] = [];
  const home = (name: string): ClusterNode => homes.node(name);
  const mirror = (): string => join(home("alice").folder, "mirror.git");
  const type = async (who: string, ...args: string[]): Promise<string> => {
    typed.push({ who, args });
    return (await home(who).ok(args)).stdout;
  };
  const arrive = async (who: string): Promise<void> => {
    await type(who, "deploy", "dht", "--lan");
    await type(who, "registry", "trust", "alice", key);
  };

  beforeAll(async () => {
    const names = ["alice", "bob", "carol", "dave", "erin"];
    lan = new Lan(names.length);
    homes = TestCluster.ofHomes(Object.fromEntries(names.map((name, at) => [name, { host: lan.hosts[at]! }])));
    appendFileSync(join(home("bob").home, "node.toml"), "[registry]\nseed = true\n");
    await Promise.all(homes.nodes.map((node) => node.up()));
  });
  afterAll(async () => {
    await homes[Symbol.asyncDispose]();
    lan[Symbol.dispose]();
  });

  test("a stranger's first call is answered", async () => {
    Bun.spawnSync(["git", "init", "--bare", "--initial-branch=main", mirror()]);
    await type("alice", "deploy", "dht", "--lan");
    const publish = ["registry", "publish", join(EXAMPLES, "exchange"), "--open", "--mirror", mirror(), "--json"];
    key = (JSON.parse(await type("alice", ...publish)) as { authority: string }).authority;
    await type("alice", "deploy", join(EXAMPLES, "exchange"));
    await arrive("bob");
    expect(await type("bob", "call", "alice/exchange", "price", "BTC")).toBe("64000\n");
  });

  test("lenders become hosts when the author vouches for them", async () => {
    for (const lender of ["carol", "dave"]) {
      await arrive(lender);
      const [{ host }] = JSON.parse(await type(lender, "lend", "alice", ...LIMITS, "--json")) as [Lending];
      await type("alice", "registry", "vouch", "exchange", host, "--for", "1y");
    }
    await untilHosts(home("bob"), 3);
  });

  test("without the author and the mirror, calls go on and a newcomer installs", async () => {
    await home("alice").kill();
    lan.disconnect(0);
    rmSync(mirror(), { recursive: true });
    expect(await type("bob", "call", "alice/exchange", "price", "BTC")).toBe("64000\n");
    await arrive("erin");
    expect(await type("erin", "registry", "install", "alice/exchange")).toMatch(/from peer 10\.42\.0\.[234]/);
    expect(await type("erin", "call", "exchange", "price", "ETH")).toBe("3100\n");
    expect(await type("erin", "call", "alice/exchange", "price", "ETH")).toBe("3100\n");
  });

  test("nobody has typed more than five commands, or an address", () => {
    const counts = [...Map.groupBy(typed, ({ who }) => who).values()].map(({ length }) => length);
    expect(Math.max(...counts)).toBeLessThanOrEqual(5);
    expect(typed.flatMap(({ args }) => args).filter((word) => /\d+\.\d+\.\d+\.\d+/.test(word))).toEqual([]);
  });

  test("a lender answers again after a reboot", async () => {
    await Promise.all([home("dave").kill(), home("carol").kill()]);
    await home("carol").up();
    await until(async () => (await home("bob").cell(["call", "alice/exchange", "price", "BTC"])).exit === 0, "a host");
  });

  test("a lender and a caller find each other again in another subnet", async () => {
    for (const index of [1, 2]) lan.readdress(index, `10.5.0.${index + 1}`);
    const isAnswered = async (): Promise<boolean> =>
      (await home("bob").cell(["call", "alice/exchange", "price", "BTC"])).exit === 0;
    await until(isAnswered, "a host", 150_000);
  });
});

test.skipIf(lacksLevel("bubblewrap"))("the example script does the same on loopback", async () => {
  await using machine = new CommandMachine();
  const { exit, stdout, stderr } = await machine.script(machine.write("walk.sh", `sh '${EXAMPLES}/open-network.sh'`));
  expect({ exit, stdout, stderr }).toMatchObject({ exit: 0 });
  expect(stdout).toMatch(/Without Alice, Bob gets 64000\n.*Erin's own copy says 3100\n$/s);
});
