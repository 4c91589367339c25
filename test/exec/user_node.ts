import { chownSync, copyFileSync } from "node:fs";
import { join } from "node:path";
import { NodeMachine } from "../agent/harness/mod.ts";
import { type Finished, type Running, until } from "../harness/mod.ts";

/** Gives the agent a network of its own, and a tunnel device that every user may open, as most machines have. */
const SURROUNDINGS =
  `ip link set lo up && mount -t tmpfs none /dev/net && mknod -m 666 /dev/net/tun c 10 200 && exec "$@"`;

/** A node whose agent runs as a chosen user. It needs root, `ip` and `setpriv`. */
export class UserNode implements AsyncDisposable {
  readonly machine = new NodeMachine();
  readonly #command: string[];

  constructor(uid: number) {
    const binary = join(this.machine.folder, "cell");
    copyFileSync(this.machine.binary, binary);
    chownSync(this.machine.folder, uid, uid);
    this.#command = ["setpriv", `--reuid=${uid}`, `--regid=${uid}`, "--clear-groups", binary];
  }

  async up(): Promise<void> {
    await this.machine.ok(["up"], { command: ["unshare", "-mn", "sh", "-c", SURROUNDINGS, "-", ...this.#command] });
  }

  cell(args: string[], stdin?: string): Promise<Finished> {
    return this.machine.cell(args, { command: this.#command, ...stdin !== undefined && { stdin } });
  }

  /** Runs a command that has to succeed, and returns its output. */
  async ok(...args: string[]): Promise<string> {
    return (await this.machine.ok(args, { command: this.#command })).stdout.trim();
  }

  /** Writes the `cell.toml` of a service, and deploys it. */
  async deploy(service: string, config: string): Promise<void> {
    this.machine.write(`${service}/cell.toml`, config);
    await this.ok("deploy", `./${service}`, "--observe", "0s");
  }

  /** Starts `cell exec ...target` of a shell's script, and resolves when that has printed "ready". */
  async startScript(target: string[], script: string): Promise<Running> {
    const running = this.machine.start(["exec", ...target, "--", "sh", "-c", script], { command: this.#command });
    await running.until(() => running.stdout.includes("ready"), "the command");
    return running;
  }

  /** Waits until a command succeeds and prints `text`. */
  async untilPrints(text: string, ...args: string[]): Promise<void> {
    await until(async () => (await this.cell(args)).stdout.includes(text), `${args.join(" ")} to print ${text}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cell(["down"]);
    await this.machine[Symbol.asyncDispose]();
  }
}
