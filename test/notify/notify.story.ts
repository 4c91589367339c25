/** `cell notify` on loopback. The tests run side by side, because two of them wait for the 30 s of patience. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import type { NotifyStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { Receiver } from "./receiver.ts";

setDefaultTimeout(5 * MINUTE);

const SECRET = "s3cr3t";

function statusOf(node: ClusterNode): Promise<NotifyStatus> {
  return node.json(["notify", "ls", "--json"]);
}

test.concurrent("a node's failure is posted, without a gateway or a store", async () => {
  using receiver = new Receiver();
  await using cluster = await TestCluster.start({ ann: {}, bob: {} });
  const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  await ann.ok(["notify", "add", receiver.url(SECRET)]);
  await until(async () => (await statusOf(bob)).targets.length === 1, "bob to get the URL");
  await bob.kill();
  await until(() => receiver.messages.join().includes("Problem: node bob"), "the message", 3 * MINUTE);
  expect((await ann.ok(["logs", "nucleus"])).stdout).not.toContain(SECRET);
});

test.concurrent("each handler's dead letters are posted, and so is a setting that the next start will refuse", async () => {
  using receiver = new Receiver();
  await using cluster = TestCluster.ofHomes({ pi: {} });
  const pi = cluster.nodes[0]!;
  const handlers = ["step1", "step2"].map((name) =>
    `export const ${name} = method({ on: "order", retries: 0 }, (): void => { throw new Error("broken"); });`
  );
  pi.write("jobs.ts", ['import { method } from "cell";', ...handlers].join("\n"));
  await pi.up();
  await pi.ok(["deploy", "jobs.ts"]);
  await pi.ok(["publish", "order"]);
  appendFileSync(join(pi.home, "node.toml"), '\n[gateway]\ntokens = false\ntrusted_proxies = ["127.0.0.1"]\n');
  const { findings } = await pi.json<{ findings: object[] }>(["health", "--json"]);
  expect(findings).toContainEqual(expect.objectContaining({ code: "setting-refused", fails: "cluster" }));
  expect(await pi.cell(["health", "--all"])).toMatchObject({ exit: 1, stdout: expect.stringContaining("tokens") });

  await pi.ok(["notify", "add", receiver.url(SECRET)]);
  for (const title of ["jobs: jobs.step1", "jobs: jobs.step2", "node pi: with this node.toml the gateway will fail"]) {
    await until(() => receiver.messages.join().includes(`Warning: ${title}`), title, 3 * MINUTE);
  }
  expect((await pi.ok(["restart", "nucleus"])).stderr).toContain("warn: with this node.toml the gateway will fail");
});

test.concurrent("a single machine adds, keeps, tries and removes URLs, and never shows one", async () => {
  using receiver = new Receiver();
  await using cluster = TestCluster.ofHomes({ pi: {} });
  const pi = cluster.nodes[0]!;
  const run = async (args: string[], stdin = ""): Promise<string> => {
    const { exit, stdout, stderr } = await pi.cell(args, { stdin });
    expect(stdout + stderr).not.toContain(SECRET);
    return `${exit === 0 ? "done" : "failed"}: ${stdout}${stderr}`;
  };
  const url = receiver.url(SECRET);
  const file = join(pi.home, "keys/notify.sealed");
  await pi.up();
  for (const args of [["test"], [url], ["add"], ["add", SECRET], ["add", url, url], ["rm", url], ["test", url]]) {
    expect(await run(["notify", ...args])).toStartWith("failed");
  }
  expect(await run(["notify", "add"], `${url}\n`)).toMatch(/^done.*messages +127\.0\.0\.1/s);
  await run(["notify", "add", url, "--heartbeat", url]);
  await until(() => receiver.heartbeats > 0, "a heartbeat", 3 * MINUTE);
  expect(readFileSync(file, "latin1")).not.toContain(SECRET);

  await pi.ok(["down"]);
  await pi.up();
  expect(await run(["notify", "test"])).toStartWith("done");
  expect(receiver.messages).toContainEqual(expect.stringContaining("Test from node pi"));
  await run(["notify", "add", `${url}-gone`]);
  expect(await run(["notify", "test"])).toMatch(/^failed.*HTTP 404.*1 of 3 requests failed/s);
  expect(await run(["notify", "ls", "--json"])).toContain("HTTP 404");
  expect(await run(["backup", "pi.backup"])).toContain("lacks the URLs of cell notify");
  for (const args of [["secret", "ls"], ["logs", "nucleus"]]) await run(args);
  for (const n of [4, 5, 6, 7, 8]) await pi.ok(["notify", "add", url + n]);
  expect(await run(["notify", "add", url + 9])).toContain("8 URLs at most");

  for (const { id } of (await statusOf(pi)).targets) await pi.ok(["notify", "rm", id]);
  expect(await statusOf(pi)).toEqual({ targets: [], sender: null, warnings: [] });
  expect(existsSync(file)).toBe(false);
});

test.concurrent("a node that is no manager neither gets a URL nor sets one for the others", async () => {
  using receiver = new Receiver();
  await using cluster = await TestCluster.start({ ann: { network: ['managers = ["ann"]'] }, guest: {} });
  const [ann, guest] = cluster.nodes as [ClusterNode, ClusterNode];
  await untilNodeSpecsKnown(cluster.nodes);
  expect((await ann.ok(["notify", "add", receiver.url("ann")])).stderr).toContain("guest cannot take over");
  expect((await guest.ok(["notify", "ls"])).stderr).toMatch(/ann may have URLs.*no URL is set/s);
  await guest.ok(["notify", "add", "--heartbeat", receiver.url("guest")]);
  expect((await statusOf(ann)).targets).toMatchObject([{ kind: "messages" }]);
  expect((await statusOf(guest)).targets).toMatchObject([{ kind: "heartbeat" }]);
});
