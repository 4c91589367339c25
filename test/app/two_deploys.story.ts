import { expect, test } from "bun:test";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster } from "../harness/mod.ts";
import { callerSource, DEPLOY, wordSource, writeService } from "./app_fixture.ts";

test("a deploy waits for one through another node, continues it after Ctrl-C, and both roll back as one", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {} });
  const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  await untilNodeSpecsKnown(cluster.nodes);
  const write = (node: ClusterNode, word: string): void => {
    writeService(node, "ping", callerSource("pong") + wordSource(word));
    writeService(node, "pong", callerSource("ping").replace("ask()", "ask(): Promise<string>") + wordSource(word));
  };
  write(ann, "one");
  expect(await ann.json([...DEPLOY, "--json"])).toMatchObject({ steps: [["ping", "pong"]] });
  write(bob, "one");
  expect(await bob.json([...DEPLOY, "--json"])).toMatchObject({ steps: [] });

  write(ann, "two");
  const first = ann.start(["deploy", "shop", "--observe", "10m"]);
  await first.until(() => first.stderr.match(/rolls out/g)?.length === 2, "both roll-outs");
  write(bob, "three");
  const second = bob.start(DEPLOY);
  await second.until(() => second.stderr.includes("waiting for another deploy, which runs through ann"), "the wait");
  first.signal("SIGINT");
  expect(await first.exited()).toBe(130);
  await first.until(() => first.stderr.includes("shop is deployed only in part"), "the advice");
  expect(await second.exited(), second.stderr).toBe(0);
  expect(second.stderr).toContain("the last deploy did not finish");
  expect(await ann.call<string>("ping", "ask")).toBe("three");

  await ann.ok(["rollback", "./shop"]);
  for (const service of ["ping", "pong"]) expect(await bob.call<string>(service, "ask")).toBe("one");
});
