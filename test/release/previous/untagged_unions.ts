import { expect } from "bun:test";
import type { ClusterNode } from "../../harness/mod.ts";
import type { ReleasedCommit } from "./released_binary.ts";

/** The service `answers`, with a union that has no common tag. 5e40779 refuses such a union; fdf4ef19 reads it. */
export const ANSWERS: string = `
type Answer = { data: { id: number }; error: null } | { data: null; error: { message: string } };
export function answer(value: Answer): Answer { return value; }
export function greet(name: string): string { return "Hello " + name; }
export function next(value: number): number { return value + 1; }
`;
/** A value of that union. */
export const ANSWER: string = '{"data":{"id":1},"error":null}';

/** Expects that a node of `commit` calls all methods whose types it can read, and is told of the others. */
export async function callAnswers(node: ClusterNode, commit: ReleasedCommit): Promise<void> {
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
