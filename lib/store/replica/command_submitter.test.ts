import { expect, test } from "bun:test";
import { CellError, MIB, Notifier, withReason } from "../../base/mod.ts";
import { type Answer, decodeAnswer, encodeAnswer } from "../kv/mod.ts";
import { CommandSubmitter, type SubmitterReplica } from "./command_submitter.ts";
import type { Submission } from "./forwarded_command_deduplicator.ts";
import { tagCommand, tagOf } from "./command_origin_tag.ts";

const DONE: Answer = { kind: "done" };
const COMMAND = new Uint8Array(1);

/** A follower whose leader answers as the test says. */
class Follower implements SubmitterReplica {
  isLeader = false;
  isLedElsewhere = false;
  term = 2;
  readonly sent: Submission[] = [];
  /** So often the leader is looked for in vain before it is there again. */
  failedLookups = 0;
  #leaderId: string | undefined = "leader";
  readonly #sending = new Notifier();
  readonly #answers: (() => (Uint8Array | null)[])[];
  readonly commands: CommandSubmitter = new CommandSubmitter(() => this, {
    submit: (_, submission) => {
      this.sent.push(submission);
      this.#sending.notify();
      const answer = this.#answers.shift();
      return answer === undefined ? new Promise(() => {}) : Promise.try(answer);
    },
    keepAlive: () => Promise.try(() => this.renew()),
    outage: (outcome) => withReason(new CellError("UNAVAILABLE", `no majority; ${outcome}`), { kind: "no-majority" }),
    isLedElsewhere: () => this.isLedElsewhere,
  });
  /** What the leader says to a lease that is kept alive. */
  renew: () => number[] = () => [];

  constructor(...answers: (() => (Uint8Array | null)[])[]) {
    this.#answers = answers;
  }

  get leaderId(): string | undefined {
    return this.failedLookups-- > 0 ? undefined : this.#leaderId;
  }

  set leaderId(id: string | undefined) {
    this.#leaderId = id;
  }

  execute(withinMs = 10_000, command = COMMAND): Promise<Answer> {
    return this.commands.execute(command, performance.now() + withinMs);
  }

  async untilSent(count: number): Promise<void> {
    while (this.sent.length < count) await this.#sending.after(this.#sending.count);
  }

  /** What the disk of this member says. */
  hasHeadroom = true;
  assertHeadroom(): void {
    if (!this.hasHeadroom) throw new CellError("RESOURCE_EXHAUSTED", "the disk is nearly full");
  }
  propose(): boolean {
    return this.isLeader;
  }
  read(): Promise<boolean> {
    return Promise.resolve(false);
  }
  keepAlive(): Promise<undefined> {
    return Promise.resolve(undefined);
  }
  wake(): void {
    setImmediate(() => this.commands.onTurn(performance.now()));
  }
}

const lost = (): never => {
  throw new CellError("UNAVAILABLE", "the link is lost");
};
const numberOf = ({ commands }: Submission) => tagOf(commands[0]!).number;

test("a command that the leader did not take is sent again as a new one", async () => {
  const follower = new Follower(() => [null], () => [encodeAnswer(DONE)]);
  expect(await follower.execute()).toEqual(DONE);
  expect(follower.sent.map(numberOf)).toEqual([1, 2]);
});

test("a command whose answer is lost is asked for under its number, and is done when the log has it", async () => {
  const follower = new Follower(lost, () => [null]);
  const answer = follower.execute();
  await follower.untilSent(2);
  expect(follower.sent.map(numberOf)).toEqual([1, 1]);
  // The leader of then has forgotten it, and may have passed it on.
  follower.commands.onCommand(tagOf(follower.sent[0]!.commands[0]!), DONE);
  expect(await answer).toEqual(DONE);
  expect(follower.sent).toHaveLength(2);
});

test("a command whose answer is lost is a new one only when a later term has begun in the log without it", async () => {
  const follower = new Follower(lost, () => [null], () => [encodeAnswer(DONE)]);
  const answer = follower.execute();
  await follower.untilSent(2);
  follower.term = 3;
  follower.commands.onTerm(3);
  expect(await answer).toEqual(DONE);
  expect(follower.sent.map(numberOf)).toEqual([1, 1, 2]);
});

test("a command that may be on its way when its time is over says so, and one that was never sent does too", async () => {
  const follower = new Follower();
  const sent = follower.execute(50);
  await follower.untilSent(1);
  follower.commands.onTurn(performance.now() + 1_000);
  await expect(sent).rejects.toThrow("no majority; it may still be done");
  follower.leaderId = undefined;
  await expect(follower.execute(50)).rejects.toThrow("no majority; nothing was done");
});

test("a leader that was replaced and gets a snapshot does not say that a forwarded command was not taken", async () => {
  const leader = new Follower();
  leader.isLeader = true;
  const command = tagCommand({ origin: 7, number: 1 }, COMMAND);
  const answers = leader.commands.submit({ term: leader.term, first_open: 1, commands: [command] });
  leader.isLeader = false;
  leader.commands.onSnapshot(leader.term);
  await expect(answers).rejects.toThrow("does not know whether the write was applied");
});

test("a command that waits to be sent when the leader is lost for a turn is tried again", async () => {
  const follower = new Follower(() => [encodeAnswer(DONE)]);
  const answer = follower.execute();
  follower.leaderId = undefined;
  follower.commands.onTurn(performance.now());
  follower.leaderId = "leader";
  expect(await answer).toEqual(DONE);
});

test("a command that could not be sent when the leader is lost for a moment is tried again", async () => {
  const follower = new Follower(() => {
    follower.failedLookups = 10;
    throw new CellError("UNAVAILABLE", "there is no link", { data: { started: false } });
  }, () => [encodeAnswer(DONE)]);
  expect(await follower.execute()).toEqual(DONE);
});

test("a command whose answer is lost is asked for again when the leader was lost for a moment", async () => {
  const follower = new Follower(() => {
    follower.failedLookups = 10;
    return lost();
  }, () => [encodeAnswer(DONE)]);
  expect(await follower.execute()).toEqual(DONE);
  expect(follower.sent.map(numberOf)).toEqual([1, 1]);
});

test("commands that have to wait go on with the last one first, and those whose time is over were not done", async () => {
  const follower = new Follower();
  const large = (first: number) => new Uint8Array(4 * MIB).fill(first, 0, 1);
  const begun = follower.execute(10_000, large(1));
  await follower.untilSent(1);
  const late = follower.execute(50);
  const second = follower.execute(10_000, large(2));
  const third = follower.execute(10_000, large(3));
  follower.commands.onTurn(performance.now() + 100);
  await expect(late).rejects.toThrow("no majority; nothing was done");
  const finish = (at: number) => follower.commands.onCommand(tagOf(follower.sent[at]!.commands[0]!), DONE);
  finish(0);
  expect(await begun).toEqual(DONE);
  await follower.untilSent(2);
  finish(1);
  expect(await third).toEqual(DONE);
  await follower.untilSent(3);
  finish(2);
  expect(await second).toEqual(DONE);
});

test("a member whose disk is nearly full passes commands on, and refuses them only while it leads", async () => {
  const member = new Follower(() => [encodeAnswer(DONE)]);
  member.hasHeadroom = false;
  expect(await member.execute()).toEqual(DONE);
  member.isLeader = true;
  await expect(member.execute()).rejects.toThrow("the disk is nearly full");
  const command = tagCommand({ origin: 7, number: 1 }, COMMAND);
  const [answer] = await member.commands.submit({ term: member.term, first_open: 1, commands: [command] });
  expect(decodeAnswer(answer!)).toEqual({
    kind: "refused",
    code: "RESOURCE_EXHAUSTED",
    message: "the disk is nearly full",
  });
});

test("a lease is kept alive again after an outage, and not after an error that stays", async () => {
  const follower = new Follower();
  let asked = 0;
  follower.renew = () => asked++ === 0 ? lost() : [1_000];
  expect(await follower.commands.keepAlive(1, performance.now() + 10_000)).toBe(1_000);
  follower.renew = () => {
    throw new CellError("PERMISSION_DENIED", "not a member");
  };
  await expect(follower.commands.keepAlive(1, performance.now() + 10_000)).rejects.toThrow("not a member");
});

test("a member that ends holds new commands back, and refuses them as not started when it drains", async () => {
  const follower = new Follower();
  follower.commands.pause();
  const held = follower.execute().catch((error: CellError) => error);
  await follower.commands.settled();
  follower.commands.close();
  expect(await held).toMatchObject({ code: "UNAVAILABLE", data: { started: false } });
  expect(follower.sent).toEqual([]);
});

test("a member that alone misses the leader lets its caller try another one", async () => {
  const follower = new Follower();
  follower.leaderId = undefined;
  await expect(follower.execute(1)).rejects.toMatchObject({ data: undefined });
  follower.isLedElsewhere = true;
  await expect(follower.execute(1)).rejects.toMatchObject({ data: { started: false } });
});
