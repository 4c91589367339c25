import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { LoopDisk } from "../data/faults/loop_disk.ts";
import { BlankServer } from "../tutorials/fixtures/blank_server.ts";

/** The logs of Cell's own processes. */
const OWN_LOG = /^(nucleus|gateway@\d+|consensus@\d+)\.log/;

/** A blank server with a disk that can fill up, and that loses its unsynced writes in a power cut. */
export class Server extends BlankServer {
  readonly disk: LoopDisk = new LoopDisk(this.varLib);
  readonly home: string = join(this.varLib, "cell");
  /** A power cut loses the newest lines, so they are read before it. */
  readonly #logLines = new Set<string>();

  /** Formats the disk, and switches the machine on. */
  async install(): Promise<void> {
    mkdirSync(this.varLib, { recursive: true });
    await this.disk.format();
    await this.boot();
  }

  /** Every line that the agent, the gateway and the store's member have logged so far. */
  logLines(): string[] {
    const folder = join(this.home, "logs");
    for (const name of existsSync(folder) ? readdirSync(folder).filter((name) => OWN_LOG.test(name)) : []) {
      for (const line of readFileSync(join(folder, name), "utf8").split("\n")) this.#logLines.add(line);
    }
    return [...this.#logLines];
  }

  /** Ends all processes, and then drops the writes that they have not synced. */
  async loseUnsyncedWrites(): Promise<void> {
    await this.cutPower();
    this.logLines();
    await this.disk.cutPower();
    await this.disk.restorePower();
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.cutPower();
    await this.disk[Symbol.asyncDispose]();
    await super[Symbol.asyncDispose]();
  }
}
