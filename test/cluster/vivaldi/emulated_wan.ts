import { execFileSync } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { BINARY, type LanHost, whyNoLan } from "../../harness/mod.ts";

/** Why this process cannot make a `Wan`; undefined when it can. */
export function whyNoWan(): string | undefined {
  try {
    closeSync(openSync("/dev/net/tun", "r+"));
  } catch (error) {
    return `TUN devices cannot be made here: ${(error as Error).message}`;
  }
  return whyNoLan();
}

/** The limits of every line between two sites, in each direction. */
export interface LineQuality {
  /** The share of packets that is dropped at random. @default 0 */
  readonly loss?: number;
  /** @default no limit */
  readonly bitsPerSecond?: number;
}

/** Hosts in network namespaces of their own, whose packets are delayed by `delay_relay.ts`. Needs root. */
export class Wan implements AsyncDisposable {
  readonly hosts: LanHost[] = [];
  readonly #id = `celltest-${process.pid}-${Math.random().toString(36).slice(2, 6)}`;
  readonly #namespaces: string[] = [];
  #relay: Bun.Subprocess<"pipe", "pipe", "inherit"> | undefined;

  private constructor() {}

  /** A host for each row of the matrix of round trips. */
  static async start(rttsMs: readonly (readonly number[])[], quality: LineQuality = {}): Promise<Wan> {
    const wan = new Wan();
    try {
      await wan.#build(rttsMs, quality);
      return wan;
    } catch (error) {
      await wan[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** `command`, to be run on a host. */
  on(site: number, command: readonly string[]): string[] {
    return ["ip", "netns", "exec", `${this.#id}-${site}`, ...command];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#relay?.kill();
    await this.#relay?.exited;
    for (const namespace of this.#namespaces.splice(0)) ip(["netns", "del", namespace]);
  }

  async #build(rttsMs: readonly (readonly number[])[], quality: LineQuality): Promise<void> {
    const hub = this.#add("hub");
    // A relay that waits for the processor would add to the delays.
    const program = ["nice", "-n", "-15", process.execPath, join(import.meta.dir, "delay_relay.ts")];
    const settings = [rttsMs, quality].map((value) => JSON.stringify(value));
    const relay = this.#relay = Bun.spawn(["ip", "netns", "exec", hub, ...program, ...settings], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    if ((await relay.stdout.getReader().read()).done) throw new Error("the delay relay has not started");
    for (const site of rttsMs.keys()) {
      const [namespace, device, address] = [this.#add(`${site}`), `site${site}`, `10.43.0.${site + 1}`];
      ip(["-n", hub, "link", "set", device, "netns", namespace]);
      const steps = [
        `addr add ${address}/24 dev ${device} noprefixroute`,
        "link set lo up",
        `link set ${device} txqueuelen 10000 up`,
        // Cubic is the default of most kernels, whatever this one has.
        `route add 10.43.0.0/24 dev ${device} congctl cubic`,
      ];
      ip(["-n", namespace, "-batch", "-"], `${steps.join("\n")}\n`);
      this.hosts.push({ address, command: this.on(site, [BINARY]) });
    }
  }

  #add(name: string): string {
    const namespace = `${this.#id}-${name}`;
    ip(["netns", "add", namespace]);
    this.#namespaces.push(namespace);
    return namespace;
  }
}

function ip(args: string[], input = ""): void {
  execFileSync("ip", args, { input, stdio: ["pipe", "ignore", "pipe"] });
}
