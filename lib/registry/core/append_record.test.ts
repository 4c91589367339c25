import { expect, test } from "bun:test";
import { appendProposal, SignaturesMissing } from "./append_record.ts";
import { keysInForce, readHistory } from "./author_history.ts";
import { releasesOf } from "./author_releases.ts";
import { compareHistories } from "./compare_histories.ts";
import { type HistoryLine, parseLine } from "./history_line.ts";
import type { SigningKey } from "./record_signature.ts";
import { revokeKey } from "./revoke_key.ts";
import { signedLine, START_MS, TestAuthor, testKey } from "./testing/test_author.ts";

const alice = TestAuthor.named("alice");
const bob = testKey("bob");
const carol = testKey("carol");
const thief = testKey("thief");
const team = alice.keys([alice.releaseKey, bob, carol], 2);

function proposalOf(sign: () => unknown): HistoryLine {
  try {
    sign();
  } catch (error) {
    if (error instanceof SignaturesMissing) return error.proposal;
    throw error;
  }
  throw new Error("the line was complete");
}

function revoked(author: TestAuthor, stolen: SigningKey, lastKept: number, keys: SigningKey[]): TestAuthor {
  const { authority, authorityKey, history } = author;
  const next = { kind: "keys", authority, keys: keys.map((key) => key.publicKey), threshold: keys.length } as const;
  const passingKey = testKey("passing");
  // The clock is behind every line.
  const { bytes } = revokeKey(history, {
    stolen: stolen.publicKey,
    lastKept,
    next,
    authorityKey,
    passingKey,
    nowMs: 0,
  });
  return author.with(readHistory(authority, bytes));
}

test("two signers complete a release in either order, and get the same line", () => {
  const [first, second] = [[bob, carol], [carol, bob]].map(([a, b]) =>
    appendProposal(team.history, proposalOf(() => team.sign(team.releaseBody("ledger"), [a!])), [b!])
  );
  expect(readHistory(team.authority, first!.bytes).lines).toHaveLength(3);
  expect(compareHistories(first!, second!)).toBe("same");
});

test("a signer who signs twice counts once, and an unknown key not at all", () => {
  const proposal = proposalOf(() => team.release("ledger"));
  expect(() => appendProposal(team.history, proposal, [team.releaseKey])).toThrow("has 1 of the 2 signatures");
  expect(() => appendProposal(team.history, proposal, [thief])).toThrow("none of the author's release keys");
});

test("a proposal is refused if it was changed, or if the history has moved on", () => {
  const proposal = proposalOf(() => team.release("ledger"));
  const changed = parseLine(Buffer.from(`${proposal.json.replace("ledger", "wallet")}\t${proposal.signatures[0]}`));
  expect(() => appendProposal(team.history, changed, [bob])).toThrow("wrong signature");
  expect(() => appendProposal(team.alive().history, proposal, [bob])).toThrow("make it again");
});

test("a proposal that no signer has begun is refused", () => {
  const { json } = proposalOf(() => team.release("ledger"));
  expect(() => appendProposal(team.history, parseLine(Buffer.from(json)), [bob])).toThrow("no signature");
  const forged = parseLine(Buffer.from(signedLine(json, [thief]).trimEnd()));
  expect(() => appendProposal(team.history, forged, [bob])).toThrow("wrong signature");
});

test("new keys need the authority's key", () => {
  const body = { kind: "keys", authority: alice.authority, keys: [], threshold: 1 } as const;
  expect(() => alice.sign(body, [alice.releaseKey])).toThrow("--authority FILE");
});

test("keys are dated after all earlier keys, even by a clock that fell back", () => {
  expect(Date.parse(keysInForce(alice.keys([bob], 1, START_MS - 5000).history).time)).toBe(START_MS + 1);
});

test("a revocation keeps the good releases as they were, and strikes out the later ones", () => {
  const good = alice.release("exchange").alive().release("exchange").withdraw("exchange", 1);
  const after = revoked(good.release("exchange").release("miner"), alice.releaseKey, 5, [bob]);
  const essence = ({ history }: TestAuthor) =>
    releasesOf(history, "exchange").map((one) => [one.release, one.package, one.time, one.withdrawal?.reason]);
  expect(essence(after)).toEqual(essence(good));
  expect(releasesOf(after.history, "miner")).toEqual([]);
  expect(() => after.release("exchange")).toThrow("none of the author's release keys");
  expect(releasesOf(after.sign(after.releaseBody("exchange"), [bob]).history, "exchange")).toHaveLength(3);
});

test("a revocation overrules the thief's branches from every line since the key's admission, seen or not", () => {
  const steps = [alice.release("exchange").keys([alice.releaseKey, thief])];
  steps.push(steps[0]!.release("exchange"));
  steps.push(steps[1]!.keys([alice.releaseKey, thief, bob]));
  steps.push(steps[2]!.alive());
  const after = revoked(steps[3]!, thief, 6, [alice.releaseKey, bob]);
  for (const step of steps) {
    const branch = step.sign(step.releaseBody("miner"), [thief], START_MS + 1e12);
    expect(compareHistories(after.history, branch.history)).toBe("overrules");
    expect(compareHistories(branch.history, after.history)).toBe("overruled");
  }
  expect(keysInForce(after.history).threshold).toBe(2);
  expect(() => revoked(after, carol, 1, [bob])).toThrow("has never been a release key");
});
