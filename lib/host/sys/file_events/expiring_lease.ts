import { closeSync } from "node:fs";
import { orElse, SECOND } from "../../../base/mod.ts";
import { tryLeaseShared } from "./other_writers.ts";

/**
 * A read lease that ends in time even if this process freezes. Linux would keep a writer's `open` waiting for 45 s.
 *
 * A lease lasts until the last descriptor of its open file is closed, so a `sleep` process gets the only one. If that
 * process cannot start, this one keeps the descriptor, and only disposing ends the lease.
 */
export class ExpiringLease implements Disposable {
  #fd: number | undefined;
  readonly #sleep: Bun.Subprocess | undefined;

  /** Takes ownership of `fd`. `limitMs` counts from now, and is rounded up to whole seconds. */
  constructor(fd: number, limitMs: number) {
    this.#fd = fd;
    const command = ["sleep", String(Math.ceil(limitMs / SECOND))];
    // A signal that stops this process's group must not stop the child.
    this.#sleep = orElse(
      () => Bun.spawn(command, { stdio: [fd, "ignore", "ignore"], cwd: "/", detached: true }),
      undefined,
    );
    this.#sleep?.unref();
  }

  /** Takes the lease, unless the file is open for writing. */
  tryTake(): boolean {
    if (this.#fd === undefined || !tryLeaseShared(this.#fd)) return false;
    if (this.#sleep !== undefined) this.#close();
    return true;
  }

  /** Ends the lease, as soon as the child has died. */
  [Symbol.dispose](): void {
    this.#close();
    this.#sleep?.kill("SIGKILL");
  }

  #close(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }
}
