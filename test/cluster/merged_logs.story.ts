import { expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { TestCluster } from "../harness/mod.ts";
import { untilNodeSpecsKnown } from "./fleet/hello_fixture.ts";

const TALKER = "export function say(text: string): void { console.log(text); }\nconsole.log('begins');";

test("cell logs merges the nodes, and follows services and nodes that come or return", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {} });
  const ann = cluster.node("ann");
  const bob = cluster.node("bob");
  await untilNodeSpecsKnown(cluster.nodes);
  await ann.deploy("kept", TALKER, ["--keep", "2"]);
  const lines = (await ann.ok(["logs", "kept", "--json"])).stdout.trim().split("\n").map((line) => JSON.parse(line));
  expect(new Set(lines.filter(({ text }) => text === "begins").map(({ node }) => node))).toEqual(
    new Set(["ann", "bob"]),
  );

  await ann.deploy("quiet", TALKER, ["--keep", "1"]);
  // A service without a log is no error.
  for (const { home } of [ann, bob]) rmSync(`${home}/logs/quiet@1.log`, { force: true });
  expect((await ann.ok(["logs", "quiet"])).stderr).toContain("a log of quiet yet");

  const follower = ann.start(["logs", "--all", "-f"]);
  const shows = (pattern: RegExp) =>
    follower.until(() => pattern.test(follower.stdout + follower.stderr), pattern.source);
  await shows(/bob\/kept@\d+ begins/);
  await ann.deploy("here", TALKER);
  await bob.deploy("there", TALKER);
  await bob.ok(["call", "there", "say", "word-1"]);
  await ann.ok(["call", "here", "say", "word-2"]);
  await bob.ok(["call", "there", "say", "word-3"]);
  await shows(/bob\/there@1 word-3/);
  expect((await ann.ok(["logs", "--all"])).stdout.match(/word-\d/g)).toEqual(["word-1", "word-2", "word-3"]);
  expect((await ann.ok(["logs", "--all"], { env: { CELL_STAGE: "other" } })).stdout).toBe("");

  await bob.killAgent();
  const partial = await ann.cell(["logs", "kept"]);
  expect(partial.exit).toBe(1);
  expect(partial.stdout).toMatch(/ kept@\d+ begins/);
  expect(partial.stderr).toContain("incomplete: the lines of node bob are missing");
  await shows(/the lines of node bob are missing/);
  await bob.ok(["call", "there", "say", "word-4"]);
  await bob.up();
  await shows(/word-4/);
  expect(follower.stdout.match(/word-\d/g)!.sort()).toEqual(["word-1", "word-2", "word-3", "word-4"]);
}, 240_000);
