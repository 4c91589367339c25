import { CellError } from "../../../base/mod.ts";
import type { SimulatedGroup } from "../../../raft/core/testing/simulated_group.ts";
import type { SimulatedMember } from "../../../raft/core/testing/simulated_member.ts";
import type { Command } from "../command.ts";
import { type Answer, encodeCommand, type KeyValueStore } from "../mod.ts";
import type { StoreStateMachine } from "./store_state_machine.ts";

export type StoreGroup = SimulatedGroup<StoreStateMachine>;
export type StoreMember = SimulatedMember<StoreStateMachine>;

/** Clients ask again after this: often before the first answer could come. */
const RETRY_MS = 60;
/** From a client to a member. */
const WAY_MS_MAX = 2;

/** Asks one member after the other until there is an answer, as clients do that do not give up. */
export class RetryingClient {
  #isOver = false;

  constructor(readonly group: StoreGroup) {}

  /** Nobody asks again. */
  stop(): void {
    this.#isOver = true;
  }

  /** Sends a command until it was applied; copies of it may be applied too. */
  command(command: Command, done: (answer: Answer) => void): void {
    const bytes = encodeCommand(command);
    this.#untilDone((member, finish) => {
      member.propose(bytes, (index) => {
        if (index !== undefined) finish(() => done(member.machine.answer!));
      });
    });
  }

  /** Reads what every earlier answer was based on, or something later. */
  read(done: (store: KeyValueStore) => void): void {
    this.#untilDone((member, finish) => {
      member.read((machine) => {
        if (machine !== undefined) finish(() => done(machine.store));
      });
    });
  }

  /** Has something done on a machine that runs, a moment later; a refusal is no matter. */
  on(id: string, act: (member: StoreMember, nowMs: number) => void): void {
    const { timeline, chance, network } = this.group;
    timeline.after(chance.next() * WAY_MS_MAX, () => {
      network.machine(id)!.handle((_, nowMs) => {
        try {
          act(this.group.member(id)!, nowMs);
        } catch (error) {
          if (!(error instanceof CellError) || !error.retryable) throw error;
        }
      });
    });
  }

  #untilDone(ask: (member: StoreMember, finish: (act: () => void) => void) => void): void {
    const { chance, ids, timeline } = this.group;
    let isDone = false;
    const finish = (act: () => void) => {
      if (isDone || this.#isOver) return;
      isDone = true;
      act();
    };
    const attempt = () => {
      if (isDone || this.#isOver) return;
      timeline.after(RETRY_MS, attempt);
      const { leader } = this.group;
      const to = leader !== undefined && chance.withProbability(0.5) ? leader.id : chance.pick(ids);
      this.on(to, (member) => ask(member, finish));
    };
    attempt();
  }
}
