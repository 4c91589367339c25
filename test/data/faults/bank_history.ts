import {
  isLinearizable,
  type Model,
  type Operation,
  REGISTER,
  type RegisterInput,
} from "../../../lib/raft/testing/linearizability.ts";

/** Calls a method of a service. */
export type Call = <T>(method: string, args: object) => Promise<T>;

type BankInput = { id: number; source: number; target: number; amount: number } | "balances";

/** A transfer answers with its place in the ledger. */
const BANK: Model<{ count: number; balances: number[] }, BankInput, number | number[]> = {
  initial: { count: 0, balances: [0, 0, 0, 0] },
  apply: (state, input, output) => {
    if (input === "balances") return Bun.deepEquals(output, state.balances) ? state : undefined;
    const balances = [...state.balances];
    balances[input.source]! -= input.amount;
    balances[input.target]! += input.amount;
    return output === state.count + 1 ? { count: output, balances } : undefined;
  },
  isQuery: (input) => input === "balances",
  nameOf: ({ balances }) => balances.join(),
};

/** The histories of one bank and one register. Each operation throws if its call fails. */
export class BankHistory {
  readonly #bank: Operation<BankInput, number | number[]>[] = [];
  readonly #register: Operation<RegisterInput, number | "none" | "done">[] = [];
  /** The ids of the answered transfers. */
  readonly answered: number[] = [];
  #lastId = 0;

  constructor(readonly number: number) {}

  async transfer(call: Call): Promise<void> {
    const id = ++this.#lastId;
    const input = { id, source: id % 4, target: (id + 1 + id % 3) % 4, amount: id };
    await record(this.#bank, input, () => call<number>("transfer", { bank: this.number, ...input }));
    this.answered.push(id);
  }

  balances(call: Call): Promise<void> {
    return record(this.#bank, "balances", () => call<number[]>("balances", { bank: this.number }));
  }

  write(call: Call): Promise<void> {
    const value = ++this.#lastId;
    const write = () => call("write", { bank: this.number, value }).then(() => "done" as const);
    return record(this.#register, { write: value }, write);
  }

  read(call: Call): Promise<void> {
    return record(this.#register, "read", async () => await call<number>("read", { bank: this.number }) || "none");
  }

  /** Reads the present state, and says what is wrong with the histories; undefined if nothing is. */
  async findViolation(call: Call): Promise<string | undefined> {
    await Promise.all([this.balances(call), this.read(call)]);
    const ledger = await call<number[]>("ledger", { bank: this.number });
    const lost = this.answered.filter((id) => !ledger.includes(id));
    if (lost.length > 0) return `answered transfers are lost: ${lost}`;
    if (new Set(ledger).size < ledger.length) return `a transfer was made twice: ${ledger}`;
    // Each call without an answer would double the search. The ledger and the reads tell which of them matter.
    const bank = this.#bank.flatMap((step) => {
      if (step.output !== undefined) return [step];
      const place = step.input === "balances" ? 0 : ledger.indexOf(step.input.id) + 1;
      return place === 0 ? [] : [{ ...step, output: place }];
    });
    if (!isLinearizable(BANK, bank)) return `the bank is not linearizable: ${JSON.stringify(bank)}`;
    const seen = new Set(this.#register.map(({ output }) => output));
    const register = this.#register
      .filter(({ input, output }) => output !== undefined || (input !== "read" && seen.has(input.write)));
    if (!isLinearizable(REGISTER, register)) return `the register is not linearizable: ${JSON.stringify(register)}`;
    return undefined;
  }
}

async function record<Input, Output>(
  history: Operation<Input, Output>[],
  input: NoInfer<Input>,
  call: () => Promise<NoInfer<Output>>,
): Promise<void> {
  const unanswered = { input, output: undefined, calledAtMs: performance.now(), returnedAtMs: Infinity };
  const index = history.push(unanswered) - 1;
  history[index] = { ...unanswered, output: await call(), returnedAtMs: performance.now() };
}
