import { renameSync } from "node:fs";
import { join } from "node:path";
import { type Finished, killHomeProcesses, Machine, type Running, until } from "../harness/mod.ts";

/** Longer than the path of a Unix socket may be. */
const PROJECT = `my projects/${"long-".repeat(24)}name/shop`;

/** A machine with a project for `cell dev`. */
export class DevMachine extends Machine {
  readonly root = join(this.folder, PROJECT);
  readonly devHome = join(this.root, ".cell/dev");
  #dev: Running | undefined;

  /** Saves files of the project as editors do, by renaming. */
  save(files: Record<string, string>): void {
    for (const [name, text] of Object.entries(files)) {
      renameSync(this.write(`${PROJECT}/${name}.tmp`, text), join(this.root, name));
    }
  }

  /** Starts `cell dev`, and waits until each service is up or has failed. */
  async dev(args: string[] = [], env: Record<string, string> = {}): Promise<Running> {
    const dev = this.#dev = this.start(["dev", ...args], { cwd: this.root, env });
    await this.untilSaid("Watching for changes");
    return dev;
  }

  /** Waits for a text in the output of `cell dev`, in which runs of spaces count as one. */
  untilSaid(text: string): Promise<void> {
    const dev = this.#dev!;
    return dev.until(() => (dev.stdout + dev.stderr).replace(/ +/g, " ").includes(text), text);
  }

  /** Runs a command as in a second terminal. */
  inDev(...args: string[]): Promise<Finished> {
    return this.cell(args, { env: { CELL_HOME: this.devHome } });
  }

  /** Calls a method until its result has `text`. */
  async untilAnswer(service: string, method: string, text: string): Promise<void> {
    let last: Finished | undefined;
    await until(
      async () => (last = await this.inDev("call", service, method)).stdout.includes(text),
      () => `${text} from ${service}.${method}: ${JSON.stringify(last)}\n${this.#dev!.stderr}`,
    );
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.#dev?.kill();
    await killHomeProcesses(this.devHome);
    await super[Symbol.asyncDispose]();
  }
}
