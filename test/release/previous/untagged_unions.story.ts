import { beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { type ClusterNode, TestCluster } from "../../harness/mod.ts";
import {
  BUILD_MS_MAX,
  RELEASED_COMMITS,
  releasedBinary,
  type ReleasedCommit,
  whyNoReleasedBinary,
} from "./released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

/** 5e40779 refuses schemas with such a union; fdf4ef19 reads them. */
const SERVICE = `
type Answer = { data: { id: number }; error: null } | { data: null; error: { message: string } };
export function answer(value: Answer): Answer { return value; }
export function greet(name: string): string { return "Hello " + name; }
export function next(value: number): number { return value + 1; }
`;
const ANSWER = '{"data":{"id":1},"error":null}';

/** What a node of `commit` can call, and how it learns what it cannot. */
async function callAll(node: ClusterNode, commit: ReleasedCommit): Promise<void> {
  expect((await node.ok(["call", "answers", "greet", "Ada"])).stdout).toBe('"Hello Ada"\n');
  // Its place among the methods is behind the one that 5e40779 refuses.
  expect((await node.ok(["call", "answers", "next", "4"])).stdout).toBe("5\n");
  if (commit !== "5e40779") {
    expect((await node.ok(["call", "answers", "answer", ANSWER])).stdout).toBe(`${ANSWER}\n`);
    return;
  }
  expect((await node.ok(["describe", "answers"])).stdout).toContain("Its types can only be read by a later version.");
  const refused = await node.cell(["call", "answers", "answer", ANSWER]);
  expect(refused.exit).not.toBe(0);
  expect(refused.stderr).toContain("An earlier version of Cell cannot read these types: update the caller");
}

for (const commit of RELEASED_COMMITS) {
  const why = whyNoReleasedBinary(commit);
  describe.skipIf(why !== undefined)(`unions without a common tag and ${commit} (${why ?? "built"})`, () => {
    let released: string[];
    beforeAll(async () => {
      released = [await releasedBinary(commit)];
    });

    test.concurrent("it calls all methods whose types it can read in one home", async () => {
      await using cluster = TestCluster.ofHomes(1);
      const [node] = cluster.nodes as [ClusterNode];
      await node.start(["run", node.write("answers.ts", SERVICE), "--name", "answers"]).serving();
      expect((await node.ok(["call", "answers", "answer", ANSWER])).stdout).toBe(`${ANSWER}\n`);
      node.command = released;
      await callAll(node, commit);
    });

    test.concurrent("it calls all methods whose types it can read across nodes", async () => {
      await using cluster = await TestCluster.start({ older: { command: released }, newer: {} });
      const [older, newer] = cluster.nodes as [ClusterNode, ClusterNode];
      await newer.deploy("answers", SERVICE);
      await callAll(older, commit);
    });
  });
}
