import { CellError } from "../../lib/base/mod.ts";
import {
  isLinearizable,
  type Operation,
  REGISTER,
  type RegisterInput,
} from "../../lib/raft/testing/linearizability.ts";
import type { RemoteService } from "../../lib/rpc/routing/mod.ts";

type Step = Operation<RegisterInput, number | "none" | "done">;

/** Clients that share a key: more of them give histories that take long to check. */
const CLIENTS_PER_KEY = 3;

/** Clients that write and read a few keys until they are told to stop, and remember what they were told. */
export class RegisterClients {
  readonly #histories: Step[][];
  readonly #clients: Promise<void>[];
  readonly #errors: string[] = [];
  #isOver = false;
  #lastValue = 0;

  constructor(private readonly services: readonly RemoteService[], keys: number) {
    this.#histories = Array.from({ length: keys }, () => []);
    this.#clients = this.#histories.flatMap((history, key) =>
      Array.from({ length: CLIENTS_PER_KEY }, (_, index) => this.#run(`key-${key}`, history, index))
    );
  }

  /** How many writes were acknowledged. */
  get writes(): number {
    return this.#histories.flat().filter(({ output }) => output === "done").length;
  }

  /** What was not answered, and why. */
  get errors(): readonly string[] {
    return this.#errors;
  }

  /** Ends the clients. Throws unless all that they were told fits together. */
  async finish(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#clients);
    for (const [key, history] of this.#histories.entries()) {
      if (!isLinearizable(REGISTER, withoutUnseen(history))) throw new Error(`key-${key}: ${Bun.inspect(history)}`);
    }
  }

  /** Ends the clients of a test that has failed. On closed connections they would go round without a pause, for ever. */
  [Symbol.dispose](): void {
    this.#isOver = true;
  }

  async #run(key: string, history: Step[], index: number): Promise<void> {
    for (let turn = index; !this.#isOver; turn++) {
      const input: RegisterInput = turn % 2 === 0 ? { write: ++this.#lastValue } : "read";
      const service = this.services[turn % this.services.length]!;
      const calledAtMs = performance.now();
      try {
        const output = input === "read" ? await read(service, key) : await write(service, key, input.write);
        history.push({ input, output, calledAtMs, returnedAtMs: performance.now() });
      } catch (error) {
        if (!(error instanceof CellError)) throw error;
        this.#errors.push(error.message);
        history.push({ input, output: undefined, calledAtMs, returnedAtMs: Infinity });
      }
    }
  }
}

/**
 * Leaves out calls without an answer whose value no client has read: they may never have run. Each of them would double the
 * orders that the check has to try.
 */
function withoutUnseen(history: readonly Step[]): Step[] {
  const seen = new Set(history.map(({ output }) => output));
  return history.filter(({ input, output }) => output !== undefined || (input !== "read" && seen.has(input.write)));
}

async function read(service: RemoteService, key: string): Promise<number | "none"> {
  const item = await service.call("read", [{ key }]) as { value: string } | null;
  return item === null ? "none" : Number(item.value);
}

async function write(service: RemoteService, key: string, value: number): Promise<"done"> {
  await service.call("write", [{ key, value: String(value) }]);
  return "done";
}
