import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import type { Program, Resources } from "../../harness/mod.ts";
import type { Actions } from "../../load/web_client.ts";

/** Two gibibytes through the relay take minutes on a busy machine. */
const ACTION_MS_MAX = 5 * MINUTE;

/** A server on loopback, and the processes that pass its requests on. */
export interface Front {
  readonly port: number;
  readonly host: string;
  readonly pids: readonly number[];
}

/** A process of `load/web_client.ts`. */
export class WebClient {
  readonly program: Program;

  /** `prefix` is a command that runs the client, such as nsenter. */
  constructor(resources: Resources, { port, host }: Pick<Front, "port" | "host">, prefix: readonly string[] = []) {
    const script = join(import.meta.dir, "../../load/web_client.ts");
    this.program = resources.start([...prefix, process.execPath, script, `${port}`, host]);
  }

  run<Name extends keyof Actions>(
    name: Name,
    ...args: Parameters<Actions[Name]>
  ): Promise<Awaited<ReturnType<Actions[Name]>>> {
    return this.program.ask([name, ...args], ACTION_MS_MAX) as Promise<Awaited<ReturnType<Actions[Name]>>>;
  }
}
