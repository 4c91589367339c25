import { expect, test } from "bun:test";
import { COMMAND_BYTES_MAX, READS_WAITING_MAX } from "./raft_limits.ts";
import type { Message } from "./raft_message.ts";
import type { RaftOptions } from "./options.ts";
import { Raft } from "./raft.ts";
import { NOTHING_STORED, type StoredState } from "./stored_state.ts";
import { groupWithLeader, storedLog } from "./testing/group_fixtures.ts";

const THREE = ["a", "b", "c"];

function start(stored: StoredState, options: Partial<RaftOptions> = {}): Raft {
  return new Raft("a", stored, options, () => 0.5, 0);
}

test("a damaged disk is told from an empty one", () => {
  const whole = storedLog(THREE, 3, [2, 3]);
  expect(() => start(whole)).not.toThrow();
  expect(() => start({ ...whole, entries: whole.entries.toSpliced(1, 1) })).toThrow(
    /entry 3 of term 3 follows entry 1/,
  );
  expect(() => start({ ...whole, ballot: { term: 2, votedFor: undefined } })).toThrow(
    /ends in term 3, and the vote is of term 2/,
  );
  expect(() => start({ ...whole, appliedIndex: 4 })).toThrow(/the state machine is at 4, and the log goes from 0 to 3/);
});

test("a member that has lost acknowledged entries says so, and stores nothing", () => {
  const member = start(storedLog(THREE, 3, [2, 3]));
  const heartbeat: Message = { kind: "heartbeat", from: "b", to: "a", term: 3, round: 1, commitIndex: 9 };
  expect(() => member.step(heartbeat, 0)).toThrow(/entries up to 9 are committed.*but its log ends at 3/);
  expect(member.take(0)?.write).toBeUndefined();
});

test("a second leader in a term is noticed", () => {
  const member = start(storedLog(THREE, 3, []));
  const heartbeat = { kind: "heartbeat", to: "a", term: 3, round: 1, commitIndex: 0 } as const;
  member.step({ ...heartbeat, from: "b" }, 0);
  expect(() => member.step({ ...heartbeat, from: "c" }, 0)).toThrow(/c and b both lead in term 3/);
});

test("another group's entries do not replace committed ones", () => {
  const member = start({ ...storedLog(THREE, 3, [2, 3]), appliedIndex: 3 });
  const entries = [{ index: 3, term: 4, kind: "noop", data: new Uint8Array(0) }] as const;
  const append: Message = {
    kind: "append",
    from: "b",
    to: "a",
    term: 4,
    previous: { index: 2, term: 2 },
    commitIndex: 3,
    entries,
  };
  expect(() => member.step(append, 0)).toThrow(/entry 3 of the leader is another one than here/);
});

test("a message for another member is left alone", () => {
  const member = start(storedLog(THREE, 3, []));
  member.step({ kind: "heartbeat", from: "b", to: "c", term: 9, round: 1, commitIndex: 0 }, 0);
  expect(member.term).toBe(3);
});

test("a command that is too large is refused, and the others with it", () => {
  const { leader } = groupWithLeader(THREE);
  const { lastIndex } = leader.raft.status();
  const commands = [new Uint8Array(1), new Uint8Array(COMMAND_BYTES_MAX + 1)];
  expect(() => leader.raft.propose(commands)).toThrow(/a command has 16777217 bytes; expected at most 16777216/);
  expect(leader.raft.status().lastIndex).toBe(lastIndex);
});

test("reads beyond the limit are refused on leaders and followers", () => {
  const { group } = groupWithLeader(THREE);
  for (const { raft } of group.up) {
    for (let id = 0; id < READS_WAITING_MAX; id++) raft.read(id);
    expect(() => raft.read(READS_WAITING_MAX)).toThrow(/65536 reads wait, which is the most/);
  }
});

test("only the leader takes commands, and others say who leads", () => {
  const { leader, followers: [follower] } = groupWithLeader(THREE);
  expect(() => follower!.raft.propose([])).toThrow(`proposing: ${leader.id} leads; ask it`);
  expect(() => start(NOTHING_STORED).read(1)).toThrow(/reading: no leader is known; try again in a moment/);
});

test("a member whose write has failed says nothing more", () => {
  const { leader } = groupWithLeader(["a"]);
  leader.raft.propose([new Uint8Array(1)]);
  leader.raft.onWriteFailed();
  expect(leader.raft.take(0)).toBeUndefined();
  expect(leader.raft.nextAtMs).toBe(Infinity);
  expect(() => leader.raft.propose([])).toThrow(/no leader is known/);
});

/** A leader of three whose followers have said nothing but their votes. */
function elected(stored: StoredState, options: Partial<RaftOptions> = {}): Raft {
  const member = start(stored, options);
  const vote = { kind: "vote_answer", from: "b", to: "a", isGranted: true } as const;
  member.tick(member.nextAtMs);
  member.step({ ...vote, term: member.term, isPreVote: true }, member.nextAtMs);
  member.onDurable(member.take(member.nextAtMs)!.write!.sequence, member.nextAtMs);
  member.step({ ...vote, term: member.term, isPreVote: false }, member.nextAtMs);
  expect(member.isLeader).toBe(true);
  return member;
}

test("what earlier leaders have left to be committed counts when a new one takes commands", () => {
  const stored = storedLog(THREE, 3, Array.from({ length: 50 }, () => 2));
  const command = [new Uint8Array(1)];
  expect(() => elected(stored, { uncommittedBytesMax: 1_024 }).propose(command)).toThrow(/wait to be committed/);
  expect(elected(stored, { uncommittedBytesMax: 10_000 }).propose(command)).toBe(53);
});

test("a leader whose log is too long takes commands again when the state machine is saved", () => {
  const options = { logBytesMax: 2_048, logBytesKept: 0 };
  const leader = elected({ ...storedLog(THREE, 3, Array.from({ length: 60 }, () => 2)), appliedIndex: 61 }, options);
  expect(() => leader.propose([new Uint8Array(1)])).toThrow(/the state machine is yet to be saved/);
  leader.onSaved(61, leader.nextAtMs);
  expect(leader.propose([new Uint8Array(1)])).toBe(63);
});

test("a leader whose heartbeats wait behind entries leads as long as the entries are acknowledged", () => {
  const leader = elected(storedLog(THREE, 3, []));
  const begun = leader.nextAtMs;
  for (let nowMs = begun; nowMs < begun + 5_000; nowMs += 50) {
    const matchIndex = leader.propose([new Uint8Array(1)]);
    for (let output; (output = leader.take(nowMs)) !== undefined;) {
      if (output.write !== undefined) leader.onDurable(output.write.sequence, nowMs);
      if (output.committed.length > 0) leader.onApplied(output.committed.at(-1)!.index);
    }
    leader.step({ kind: "appended", from: "b", to: "a", term: leader.term, matchIndex }, nowMs);
    leader.tick(nowMs);
  }
  expect(leader.isLeader).toBe(true);
  // Then nobody says anything.
  leader.tick(begun + 6_000);
  leader.tick(begun + 6_100);
  expect(leader.isLeader).toBe(false);
});
