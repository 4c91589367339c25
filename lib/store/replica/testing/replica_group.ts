import { join } from "node:path";
import { CellError, seededRandom, toCellError } from "../../../base/mod.ts";
import { encodeCommand } from "../../kv/mod.ts";
import { decodeMessage, encodeMessage, type Message } from "../../../raft/mod.ts";
import { FolderDisk } from "../../storage/mod.ts";
import { CommandSubmitter, Replica, type Submission } from "../mod.ts";

interface Member {
  readonly id: string;
  readonly replica: Replica;
  readonly commands: CommandSubmitter;
}

const encoder = new TextEncoder();

/** Members of one group in this process, with links that lose calls and answers. */
export class ReplicaGroup implements AsyncDisposable {
  readonly #random = seededRandom(1);
  readonly members = new Map<string, Member>();
  /** How likely a call or its answer is lost. */
  loss = 0;
  /** How long a message takes. */
  latencyMs = 0;
  readonly failures: CellError[] = [];

  constructor(private readonly folder: string) {}

  /** The founder, and others that have joined it. */
  static async of(count: number, folder: string): Promise<ReplicaGroup> {
    const group = new ReplicaGroup(folder);
    const founder = await group.start("m1", true);
    // A leader accepts a change only when it has committed an entry of its term, and the previous change is complete.
    const isSettledWith = (voter: string): boolean => {
      const { role, configuration, lastIndex, commitIndex } = founder.replica.status();
      return role === "leader" && commitIndex === lastIndex && configuration.outgoing.length === 0 &&
        configuration.voters.includes(voter);
    };
    await group.until(() => isSettledWith("m1"));
    for (let number = 2; number <= count; number++) {
      const id = `m${number}`;
      await group.start(id);
      founder.replica.changeMembers([{ kind: "join", id }]);
      await group.until(() => isSettledWith(id));
    }
    return group;
  }

  get leader(): Member | undefined {
    return [...this.members.values()].filter(({ replica }) => replica.isLeader)
      .sort((a, b) => b.replica.term - a.replica.term)[0];
  }

  async start(id: string, isFounder = false): Promise<Member> {
    // The replica may call before `open` has returned.
    const parts: { commands?: CommandSubmitter; replica?: Replica } = {};
    const commands = parts.commands = new CommandSubmitter(() => parts.replica!, {
      submit: (leader, submission) => this.#submit(leader, submission),
      keepAlive: async (leader, leases) => await this.members.get(leader)!.replica.keepAlive(leases) ?? [],
      outage: (outcome) => new CellError("UNAVAILABLE", `no answer; ${outcome}`),
      isLedElsewhere: () => false,
    });
    const replica = parts.replica = await Replica.open({
      member: id,
      disk: FolderDisk.open(join(this.folder, id)),
      founding: isFounder ? {} : undefined,
      log: () => {},
      observer: {
        send: (messages) => this.#send(messages),
        onCommand: (tag, answer) => commands.onCommand(tag, answer),
        onTerm: (term) => commands.onTerm(term),
        onSnapshot: (term) => commands.onSnapshot(term),
        onTurn: (nowMs) => parts.replica !== undefined && commands.onTurn(nowMs),
        onFailure: (error) => this.failures.push(error),
      },
    });
    const member = { id, replica, commands };
    this.members.set(id, member);
    return member;
  }

  async stop(id: string): Promise<void> {
    const { replica, commands } = this.members.get(id)!;
    this.members.delete(id);
    commands.end(new CellError("UNAVAILABLE", `${id} ends`));
    await replica.close();
  }

  async until(condition: () => boolean): Promise<void> {
    while (!condition()) {
      if (this.failures.length > 0) throw this.failures[0];
      await Bun.sleep(1);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const id of [...this.members.keys()]) await this.stop(id);
  }

  #send(messages: readonly Message[]): void {
    for (const message of messages) {
      const packet = encodeMessage(message);
      setTimeout(() => this.members.get(message.to)?.replica.receive([decodeMessage(packet)]), this.latencyMs);
    }
  }

  async #submit(to: string, submission: Submission): Promise<(Uint8Array | null)[]> {
    await Bun.sleep(0);
    const leader = this.members.get(to);
    if (leader === undefined || this.#isLost()) throw new CellError("UNAVAILABLE", "the call is lost");
    const answers = await leader.commands.submit(submission);
    if (this.#isLost()) throw new CellError("UNAVAILABLE", "the answer is lost");
    return answers;
  }

  #isLost(): boolean {
    return this.#random() < this.loss;
  }
}

/** Writes a value to a key through a member. */
export async function put({ commands }: Member, key: string, value: string, withinMs = 30_000): Promise<void> {
  const operation = { kind: "put", key, value: encoder.encode(value), isText: true, lease: 0 } as const;
  const action = { kind: "transaction", conditions: [], success: [operation], failure: [] } as const;
  const answer = await commands.execute(encodeCommand({ caller: "test", action }), performance.now() + withinMs);
  if (answer.kind === "refused") throw toCellError(answer.message);
}
