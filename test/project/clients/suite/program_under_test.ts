import type { Program } from "./driver_interface.ts";
import { WaitTimeout } from "./wait_with_timeout.ts";
import type { Services } from "./real_services.ts";
import { type Case, CaseContext } from "./case_context.ts";
import { ClientProcess } from "./client_process.ts";

/** After a program has hung this often, its remaining cases fail without running. */
const HANGS_MAX = 3;

/** Runs the cases against one program of a language, and starts the program again after a case has failed. */
export class ProgramUnderTest {
  #running: ClientProcess;
  #hangs = 0;

  constructor(private readonly program: Program, private readonly services: Services) {
    this.#running = this.#start();
  }

  /** Runs a case. Its error has the program's label and standard error added. */
  async run(runCase: Case[1]): Promise<void> {
    if (this.#hangs === HANGS_MAX) throw new Error(`not run: the program has hung ${HANGS_MAX} times`);
    await using context = new CaseContext(this.#running, this.services);
    try {
      await runCase(context);
      await context.reset();
    } catch (error) {
      if (error instanceof WaitTimeout) this.#hangs++;
      // The program may still owe an answer.
      const stderr = await this.#running.kill();
      this.#running = this.#start();
      const { message } = error as Error;
      const lines = [this.program.label, message, message.includes(stderr) ? undefined : stderr];
      throw new Error(lines.filter((line) => line !== undefined).join("\n"), { cause: error });
    }
  }

  /** Ends the program's input. Throws unless the program then exits with 0. */
  async end(): Promise<void> {
    await this.#running.end();
  }

  async kill(): Promise<void> {
    await this.#running.kill();
  }

  #start(): ClientProcess {
    return new ClientProcess(this.program, this.services.machine.home);
  }
}
