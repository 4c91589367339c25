import { CellError } from "../../../base/mod.ts";
import type { MemberId } from "../../membership/mod.ts";
import { isLinearizable, type Operation, REGISTER, type RegisterInput } from "../../testing/linearizability.ts";
import type { StateMachine } from "./digest_state_machine.ts";
import type { SimulatedGroup } from "./simulated_group.ts";
import type { SimulatedMember } from "./simulated_member.ts";

const KEYS = ["x", "y", "z"];

/**
 * How often a client turns to another member without a reason: so it meets a new leader while others talk to the old
 * one.
 */
const ROAMING = 0.1;

/** A client that is refused does not ask again at once. */
const REFUSED_PAUSE_MS = 5;

type Step = Operation<RegisterInput, number | "none" | "done">;

/** Clients that write and clients that read, one thing after another each. They check every answer. */
export class CheckingClients<Machine extends StateMachine> {
  /** Writes and reads that were answered. */
  writes = 0;
  reads = 0;
  /** By key. */
  readonly #history = new Map<string, Step[]>(KEYS.map((key) => [key, []]));
  #isOver = false;
  #value = 0;

  /** A client that has no answer after `timeoutMs` goes on; what it asked for may have been done. */
  constructor(
    private readonly group: SimulatedGroup<Machine>,
    count: number,
    private readonly pauseMsMax: number,
    private readonly timeoutMs: number,
  ) {
    for (let client = 0; client < count; client++) this.#next(client % 2 === 0, group.chance.pick(group.ids));
  }

  /** Looks at what clients have seen, and at nothing else. Throws if no single machine could have answered so. */
  checkHistory(): void {
    for (const [key, history] of this.#history) {
      const seen = new Set(history.map(({ output }) => output));
      // Writes without an answer that nobody has seen may never have been done; with them, too many orders are
      // possible.
      const relevant = history.filter(({ input, output }) =>
        output !== undefined || (input !== "read" && seen.has(input.write))
      );
      if (isLinearizable(REGISTER, relevant)) continue;
      throw new Error(
        `linearizability: what clients saw of ${key} cannot be put in an order\n${JSON.stringify(history)}`,
      );
    }
  }

  stop(): void {
    this.#isOver = true;
  }

  /** The client asks `to`, and mostly stays with it as long as it answers: also with a leader that is one no longer. */
  #next(isWriter: boolean, to: MemberId): void {
    const { timeline, chance, ids } = this.group;
    if (this.#isOver) return;
    let isDone = false;
    const goOn = (next: MemberId) => {
      if (isDone) return;
      isDone = true;
      this.#next(isWriter, chance.withProbability(ROAMING) ? chance.pick(ids) : next);
    };
    timeline.after(1 + chance.next() * this.pauseMsMax, () => {
      if (this.#isOver) return;
      timeline.after(this.timeoutMs, () => goOn(chance.pick(ids)));
      this.#ask(isWriter, to, goOn);
    });
  }

  #ask(isWriter: boolean, to: MemberId, goOn: (next: MemberId) => void): void {
    const { chance, ids, network } = this.group;
    const question = { knownIndex: this.group.invariants.acknowledgedIndex, calledAtMs: this.group.timeline.now };
    network.machine(to)!.handle(() => {
      const member = this.group.member(to)!;
      try {
        if (isWriter) this.#write(member, question, goOn);
        else this.#read(member, question, goOn);
      } catch (error) {
        if (!(error instanceof CellError) || !error.retryable) throw error;
        const next = member.raft.leaderId ?? chance.pick(ids);
        this.group.timeline.after(REFUSED_PAUSE_MS, () => goOn(next));
      }
    });
  }

  #write(member: SimulatedMember<Machine>, { knownIndex, calledAtMs }: Question, goOn: (next: MemberId) => void): void {
    const { invariants, chance } = this.group;
    const key = chance.pick(KEYS);
    const value = ++this.#value;
    const history = this.#history.get(key)!;
    const at = history.length;
    member.propose(this.group.kind.encode({ key, value }), (index) => {
      if (index !== undefined) {
        invariants.onAnswer(`a write on ${member.id}`, index, knownIndex + 1);
        history[at] = { ...history[at]!, output: "done", returnedAtMs: this.group.timeline.now };
        this.writes++;
      }
      goOn(member.id);
    });
    history[at] = { input: { write: value }, output: undefined, calledAtMs, returnedAtMs: Infinity };
  }

  #read(member: SimulatedMember<Machine>, { knownIndex, calledAtMs }: Question, goOn: (next: MemberId) => void): void {
    const key = this.group.chance.pick(KEYS);
    member.read((machine) => {
      if (machine !== undefined) {
        this.group.invariants.onAnswer(`a read on ${member.id}`, machine.index, knownIndex);
        const output = this.group.kind.valueOf(machine, key) ?? "none";
        this.#history.get(key)!.push({ input: "read", output, calledAtMs, returnedAtMs: this.group.timeline.now });
        this.reads++;
      }
      goOn(member.id);
    });
  }
}

/** The moment when a client asks. */
interface Question {
  /** Answers before this were based on entries up to here. */
  readonly knownIndex: number;
  readonly calledAtMs: number;
}
