import { expect, test } from "bun:test";
import { DAY } from "../../base/mod.ts";
import { appendProposal, appendVouch, SignaturesMissing } from "./append_record.ts";
import { type History, parseHistory, readHistory } from "./author_history.ts";
import type { HistoryLine } from "./history_line.ts";
import { vouchedHostsOf, vouchFor } from "./open_service.ts";
import { revokeKey } from "./revoke_key.ts";
import { START_MS, TestAuthor, testKey } from "./testing/test_author.ts";
import { vouchVectors } from "./testing/vouch_vectors.ts";

const alice = TestAuthor.named("alice").release("exchange", { open: { anyHost: false } });
const bob = testKey("bob");
const carol = testKey("carol");
const HOST = testKey("host").publicKey;
const FOR_A_DAY = vouchFor("exchange", HOST, DAY, START_MS);

function hostsOf(history: History): string[] {
  return vouchedHostsOf(history, "exchange", START_MS);
}

function proposalOf(sign: () => unknown): HistoryLine {
  try {
    sign();
  } catch (error) {
    if (error instanceof SignaturesMissing) return error.proposal;
    throw error;
  }
  throw new Error("expected a proposal");
}

test.each(vouchVectors())("a valid history with $name has the vector's hosts", ({ authority, file, at, hosts }) => {
  for (const read of [readHistory, parseHistory]) {
    expect(vouchedHostsOf(read(authority, Buffer.from(file)), "exchange", Date.parse(at))).toEqual([...hosts]);
  }
});

test("a vouch collects as many signatures as a release, in any order", () => {
  const { history } = alice.keys([alice.releaseKey, bob, carol], 3);
  const first = proposalOf(() => appendVouch(history, FOR_A_DAY, [carol], START_MS));
  // A released version refuses a proposal without an outer signature.
  expect(first.signatures).toEqual([]);
  expect(() => appendProposal(history, first, [carol])).toThrow("vouch exchange has 1 of the 3 signatures");
  const second = proposalOf(() => appendProposal(history, first, [alice.releaseKey]));
  expect(hostsOf(appendProposal(history, second, [bob]))).toEqual([HOST]);
});

test("a signer refuses a vouch whose host was changed on its way, and a stranger signs none", () => {
  const { history } = alice.keys([bob, carol], 2);
  const proposal = proposalOf(() => appendVouch(history, FOR_A_DAY, [carol], START_MS));
  const changed = { ...proposal, json: proposal.json.replace(HOST, bob.publicKey) };
  expect(() => appendProposal(history, changed, [bob])).toThrow("no release key has signed this vouch");
  expect(() => appendProposal(history, proposal, [testKey("thief")])).toThrow("none of the author's release keys");
});

test("a revocation keeps the vouches and their ends up to the last kept line, and strikes out the thief's", () => {
  const vouched = alice.vouch(FOR_A_DAY).keys([alice.releaseKey, bob]);
  const kept = vouched.vouch(vouchFor("exchange", HOST, 0, START_MS)).vouch({ ...FOR_A_DAY, host: carol.publicKey });
  const stolen = kept.vouch({ ...FOR_A_DAY, host: testKey("thief").publicKey }, [bob]);
  const { bytes } = revokeKey(stolen.history, {
    stolen: bob.publicKey,
    lastKept: kept.history.lines.length,
    next: { kind: "keys", authority: alice.authority, keys: [alice.releaseKey.publicKey], threshold: 1 },
    authorityKey: alice.authorityKey,
    passingKey: testKey("passing"),
    nowMs: START_MS + DAY,
  });
  expect(hostsOf(readHistory(alice.authority, bytes))).toEqual([carol.publicKey]);
});
