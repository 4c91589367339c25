import { closeSync, openSync } from "node:fs";
import { join } from "node:path";

/** The limits of every line between two sites, in each direction. */
export interface LineQuality {
  /** The share of packets that is dropped at random. @default 0 */
  readonly loss?: number;
  /** @default no limit */
  readonly bitsPerSecond?: number;
}

/** Why this process cannot delay packets; undefined when it can. */
export function whyNoDelayRelay(): string | undefined {
  try {
    closeSync(openSync("/dev/net/tun", "r+"));
    return undefined;
  } catch (error) {
    return `TUN devices cannot be made here: ${(error as Error).message}`;
  }
}

/**
 * Starts `delay_relay_program.ts`, since many kernels lack netem. When this resolves, the namespace has the devices site0, site1
 * and so on, one for each row of the matrix of round trips. The caller moves them to their sites.
 */
export async function startDelayRelay(
  namespace: string,
  rttsMs: readonly (readonly number[])[],
  quality: LineQuality = {},
): Promise<AsyncDisposable> {
  // A relay that waits for the processor would add to the delays.
  const program = ["nice", "-n", "-15", process.execPath, join(import.meta.dir, "delay_relay_program.ts")];
  const settings = [rttsMs, quality].map((value) => JSON.stringify(value));
  const relay = Bun.spawn(["ip", "netns", "exec", namespace, ...program, ...settings], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  if ((await relay.stdout.getReader().read()).done) throw new Error("the delay relay has not started");
  return {
    async [Symbol.asyncDispose](): Promise<void> {
      relay.kill();
      await relay.exited;
    },
  };
}
