import type { Entry } from "../log_entry.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** The state that the log of a simulated group leads to. */
export interface StateMachine {
  /** The last entry that was applied. */
  readonly index: number;
  /** Equal for equal states. */
  readonly digest: number;
  /** Applies an entry; one that it knows is skipped. */
  apply(entry: Entry): void;
  save(): Uint8Array;
}

/** A kind of state machine, and how clients use it that write and read numbers. */
export interface MachineKind<Machine extends StateMachine> {
  create(): Machine;
  /** From what `save` gave. */
  load(bytes: Uint8Array): Machine;
  encode(assignment: Assignment): Uint8Array;
  valueOf(machine: Machine, key: string): number | undefined;
}

/** A command sets a key to a value. */
export interface Assignment {
  readonly key: string;
  readonly value: number;
}

export function encodeAssignment({ key, value }: Assignment): Uint8Array {
  return encoder.encode(`${key}=${value}`);
}

/** A state machine that notices when an entry is missing, doubled or another one: each goes into its digest. */
export class DigestStateMachine implements StateMachine {
  index = 0;
  digest = 0;
  values: Record<string, number> = {};

  apply({ index, kind, data }: Entry): void {
    if (index <= this.index) return;
    if (index !== this.index + 1) throw new Error(`entry ${index} was applied after entry ${this.index}`);
    this.index = index;
    for (const byte of data) this.digest = (Math.imul(this.digest, 31) + byte) | 0;
    if (kind !== "command") return;
    const [key = "", value] = decoder.decode(data).split("=");
    this.values[key] = Number(value);
  }

  save(): Uint8Array {
    return encoder.encode(JSON.stringify([this.index, this.digest, this.values]));
  }

  static load(bytes: Uint8Array): DigestStateMachine {
    const machine = new DigestStateMachine();
    [machine.index, machine.digest, machine.values] = JSON.parse(decoder.decode(bytes));
    return machine;
  }
}

export const DIGEST_MACHINE: MachineKind<DigestStateMachine> = {
  create: () => new DigestStateMachine(),
  load: DigestStateMachine.load,
  encode: encodeAssignment,
  valueOf: ({ values }, key) => values[key],
};
