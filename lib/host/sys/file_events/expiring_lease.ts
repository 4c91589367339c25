import { closeSync } from "node:fs";
import { orElse, SECOND } from "../../../base/mod.ts";

/**
 * A file lease that ends in time even if this process freezes. Linux would keep a writer's `open` waiting for 45 s.
 *
 * A lease lasts until the last descriptor of its open file is closed, so a `sleep` process gets the only one. If that
 * process cannot start, this one keeps the descriptor, and only disposing ends the lease.
 */
export class ExpiringLease implements Disposable {
  #fd: number | undefined;
  readonly #sleep: Bun.Subprocess | undefined;

  /** Takes ownership of `fd`, which has a lease. `limitMs` is rounded up to whole seconds. */
  constructor(fd: number, limitMs: number) {
    this.#fd = fd;
    const command = ["sleep", String(Math.ceil(limitMs / SECOND))];
    // A signal that stops this process's group must not stop the child.
    this.#sleep = orElse(
      () => Bun.spawn(command, { stdio: [fd, "ignore", "ignore"], cwd: "/", detached: true }),
      undefined,
    );
    this.#sleep?.unref();
    if (this.#sleep !== undefined) this.#close();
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
