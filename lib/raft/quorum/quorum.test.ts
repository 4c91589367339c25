import { describe, expect, test } from "bun:test";
import { HAS_PUBLIC_CASES, type PublicCase, readPublicCases } from "../testing/datadriven_test_cases.ts";
import { majorityReached, majorityVote } from "./majority.ts";
import { quorumReached, quorumVote } from "./mod.ts";

const VOTES: Record<string, boolean | undefined> = { y: true, n: false, _: undefined };

describe("a joint configuration", () => {
  const voters = { voters: ["a", "b", "c"], outgoing: ["c", "d", "e"] };

  test("has reached what a majority of each half has", () => {
    const reached: Record<string, number> = { a: 9, b: 8, c: 7, d: 3, e: 1 };
    expect(quorumReached(voters, (id) => reached[id]!)).toBe(3);
    expect(quorumReached({ ...voters, outgoing: [] }, (id) => reached[id]!)).toBe(8);
  });

  test("gives its vote when both halves do", () => {
    const result = (votes: Record<string, boolean>) => quorumVote(voters, (id) => votes[id]);
    expect(result({ a: true, b: true })).toBe("pending");
    expect(result({ a: true, b: true, d: true, e: true })).toBe("won");
    expect(result({ a: true, b: true, c: true })).toBe("pending");
    expect(result({ a: true, b: true, d: false, e: false })).toBe("lost");
  });
});

test("a majority of four is three", () => {
  expect(majorityReached([9, 8, 7, 6], (index) => index)).toBe(7);
  expect(majorityVote([1, 2, 3, 4], (id) => id <= 2)).toBe("lost");
});

describe.skipIf(!HAS_PUBLIC_CASES)("public cases (in the folder that CELL_RAFT_CASES names)", () => {
  test("commit index of a majority", () => {
    const cases = readPublicCases("majority_commit.txt");
    expect(cases.length).toBeGreaterThan(10);
    for (const { place, options, expected } of cases) {
      const voters = options.get("cfg") ?? [];
      const reached = options.get("idx") ?? [];
      const indexOf = (id: string) => Number(reached[voters.indexOf(id)]!.replace("_", "0"));
      // The result stands at the end, below a drawing of how it came about.
      const result = expected.match(/(\d+|∞)$/)![1]!;
      expect(majorityReached(voters, indexOf), place).toBe(result === "∞" ? Infinity : Number(result));
      expect(quorumReached({ voters, outgoing: voters }, indexOf), place).toBe(majorityReached(voters, indexOf));
    }
  });

  test("result of a vote", () => {
    const cases = readPublicCases("majority_vote.txt");
    expect(cases.length).toBeGreaterThan(15);
    for (const one of cases) expect(`Vote${voteOf(one)}`.toLowerCase(), one.place).toBe(one.expected.toLowerCase());
  });
});

function voteOf({ options }: PublicCase): string {
  const voters = options.get("cfg") ?? [];
  const votes = options.get("votes") ?? [];
  return majorityVote(voters, (id) => VOTES[votes[voters.indexOf(id)]!]);
}
