import { expect, test } from "bun:test";
import type { Stats } from "../../lib/dht/mod.ts";
import type { CheckReport } from "../../lib/project/mod.ts";
import { type ClusterNode, Lan, type Running, TestCluster, until, whyNoRouter } from "../harness/mod.ts";

interface Offer {
  readonly isPublic: boolean;
  readonly allow?: string[];
}

const WHO = `import { context } from "cell";\nexport const who = (): string => context().caller.service ?? "";\n`;

/** Writes a service whose method `who` says who calls. */
function write(node: ClusterNode, name: string, { isPublic, allow }: Offer): string {
  const access = allow === undefined ? "" : `[cell.access]\nallow = ${JSON.stringify(allow)}\n`;
  node.write(`${name}/cell.toml`, `[cell]\npublic = ${isPublic}\n${access}`);
  return node.write(`${name}/${name}.ts`, WHO);
}

async function offer(node: ClusterNode, name: string, options: Offer): Promise<Running> {
  const running = node.start(["run", write(node, name, options)]);
  await running.serving();
  return running;
}

/** Makes a node a cluster of its own, or leaves it in the one that it has. Gives that cluster's key. */
async function keyOf(node: ClusterNode): Promise<string> {
  await node.token();
  return (await node.ok(["dht", "key", "--cluster"])).stdout.trim();
}

/** Runs the role, and gives its port. */
async function startDht(node: ClusterNode, ...args: string[]): Promise<string> {
  await node.start(["dht", "--port", "0", ...args]).serving();
  return (await node.json<Stats>(["dht", "stats", "--json"])).sockets[0]!.listen.split(":")[1]!;
}

/** The endpoints of a foreign service, once its record has them. */
function untilFound(node: ClusterNode, key: string, name: string, isWhole = (_: string[]) => true): Promise<string[]> {
  return until(async () => {
    const { exit, stdout } = await node.cell(["discover", "--cluster", key, name, "--json"]);
    const endpoints = exit === 0 ? (JSON.parse(stdout) as { endpoints: string[] }[])[0]!.endpoints : undefined;
    return endpoints && isWhole(endpoints) ? endpoints : undefined;
  }, `the record of ${name}`);
}

test("another cluster finds public services, and calls only those that name its key", async () => {
  await using shop = await TestCluster.start({ first: {}, second: {} });
  await using guests = await TestCluster.start({ guest: {} });
  const [first, second, guest] = [...shop.nodes, ...guests.nodes] as [ClusterNode, ClusterNode, ClusterNode];
  const [shopKey, guestKey] = await Promise.all([keyOf(first), keyOf(guest)]);
  expect((await guest.cell(["call", `open@${shopKey}`, "who"])).stderr).toContain("no node of the DHT runs here");
  await startDht(guest, "--bootstrap", `127.0.0.1:${await startDht(first)}`);
  const [open] = await Promise.all([
    offer(second, "open", { isPublic: true, allow: [guestKey.toUpperCase()] }),
    second.ok(["deploy", write(second, "star", { isPublic: true, allow: ["*", `trader@${guestKey}`] })]),
    offer(first, "unlisted", { isPublic: true }),
    offer(first, "hidden", { isPublic: false, allow: [guestKey] }),
  ]);
  const [endpoints] = await Promise.all(["open", "star", "unlisted"].map((name) => untilFound(guest, shopKey, name)));
  expect(endpoints!.map((endpoint) => endpoint.replace(/\d+$/, ""))).toEqual(["tls:127.0.0.1:", "relay:127.0.0.1:"]);

  expect(await guest.call<string>(`open@${shopKey}`, "who")).toBe(`cell@${guestKey}`);
  const [star, unlisted, hidden, impostor, broken] = await Promise.all(
    [`star@${shopKey}`, `unlisted@${shopKey}`, `hidden@${shopKey}`, `open@${guestKey}`, "open@ed25519:12"]
      .map((name) => guest.cell(["call", name, "who"])),
  );
  expect([star, unlisted, hidden, impostor, broken].map((finished) => finished!.exit)).toEqual([5, 5, 3, 3, 2]);
  expect(star!.stderr).toContain(`add "cell@${guestKey}" to [cell.access] allow`);
  expect(unlisted!.stderr.split(`add "${guestKey}" to [cell.access] allow`)).toHaveLength(2);

  // A process cannot make a service public by giving its name.
  const claim = `import { connect } from "cell";
const dht = await connect("dht", { callerService: "hidden" } as object);
for await (const _ of dht.stream("expose", [{ clusters: [] }])) process.exit(0);`;
  expect((await first.cell(["run", first.write("claim.ts", claim)])).stderr).toContain("only its own instances may");

  // What `cell check` records of a foreign service is what `run`, `test` and `deploy` go by.
  const imported = `import { who } from "cell:open@${shopKey}";\n`;
  const ask = guest.write("ask.ts", `${imported}console.log(await who());\n`);
  const wrong = guest.write("wrong.ts", `${imported}const count: number = await who();\nconsole.log(count);\n`);
  const { problems } = JSON.parse((await guest.cell(["check", ask, wrong, "--json"])).stdout) as CheckReport;
  expect(problems).toMatchObject([{ line: 2, message: expect.stringContaining("not assignable to type 'number'") }]);
  expect((await guest.ok(["run", ask])).stdout).toBe(`cell@${guestKey}\n`);
  const mocking = `${imported}import { expect, test } from "bun:test";
import { mock } from "cell/test";
test("who", async () => {
  expect(await Promise.resolve(who()).catch(String)).toContain("In a test, mock it");
  mock("open@${shopKey}", { who: () => "a mock" });
  expect(await who()).toBe("a mock");
});`;
  await guest.ok(["test", guest.write("ask.test.ts", mocking)]);

  // The command that builds it may call only `open`, so it learns only that one's types.
  await guest.deploy(
    "trader",
    `import { who } from "cell:open@${shopKey}";
import { who as whoAtStar } from "cell:star@${shopKey}";
export const ask = async () => [await who(), await whoAtStar() as string];`,
  );
  expect(await guest.call<string[]>("trader", "ask")).toEqual([`trader@${guestKey}`, `trader@${guestKey}`]);

  open.signal("SIGTERM");
  await until(
    async () => (await guest.cell(["discover", "--cluster", shopKey, "open"])).exit === 3,
    "the record to go",
  );
});

const why = whyNoRouter();

test.skipIf(why !== undefined)(
  `a board behind a router, and the relay's own node, are called through the relay${why ? ` (skipped: ${why})` : ""}`,
  async () => {
    using lan = new Lan(3);
    await using shop = await TestCluster.start({ vps: { host: lan.hosts[0]! }, board: { host: lan.behind(1) } });
    await using guests = await TestCluster.start({ guest: { host: lan.hosts[2]! } });
    const [vps, board, guest] = [...shop.nodes, ...guests.nodes] as [ClusterNode, ClusterNode, ClusterNode];
    const [shopKey, guestKey] = await Promise.all([keyOf(vps), keyOf(guest)]);
    const port = await startDht(vps);
    await Promise.all([
      startDht(guest, "--bootstrap", `${lan.hosts[0]!.address}:${port}`),
      offer(board, "open", { isPublic: true, allow: [guestKey] }),
      offer(vps, "near", { isPublic: true, allow: [guestKey] }),
    ]);
    await until(async () => (await vps.discover("open"))[0]?.endpoints[0]?.includes("/"), "the VPS to carry the board");
    expect(await untilFound(guest, shopKey, "open")).toEqual([
      expect.stringMatching(/^tls:192\.168\.1\.10:/),
      expect.stringMatching(/^relay:10\.42\.0\.1:/),
    ]);
    expect(await guest.call<string>(`open@${shopKey}`, "who")).toBe(`cell@${guestKey}`);

    // The role's own agent knows this instance at a loopback address, and without a relay.
    const [direct = ""] = await untilFound(guest, shopKey, "near");
    {
      using _wall = lan.dropping(0, `ip saddr ${lan.hosts[2]!.address} tcp dport ${direct.split(":")[2]}`);
      expect(await guest.call<string>(`near@${shopKey}`, "who")).toBe(`cell@${guestKey}`);
    }
    expect(direct).toStartWith("tls:10.42.0.1:");
  },
);

test("a public service that allows *@* admits every other cluster", async () => {
  await using machines = TestCluster.ofHomes({ shop: {}, guest: {} });
  const [shop, guest] = machines.nodes as [ClusterNode, ClusterNode];
  await Promise.all([shop.up(), guest.up()]);
  const [shopKey, guestKey] = await Promise.all([keyOf(shop), keyOf(guest)]);
  await startDht(guest, "--bootstrap", `127.0.0.1:${await startDht(shop)}`);
  await offer(shop, "open", { isPublic: true, allow: ["*@*"] });
  await untilFound(guest, shopKey, "open");
  expect(await guest.call<string>(`open@${shopKey}`, "who")).toBe(`cell@${guestKey}`);
});
