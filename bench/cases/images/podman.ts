import { chownSync } from "node:fs";
import type { Resources } from "../../harness/mod.ts";
import { type RunCosts, timedRun } from "./timed_run.ts";

const NOBODY = 65_534;
/** Without overlayfs podman would copy the whole image for each layer and each start. */
const OPTIONS = ["--storage-driver=overlay", "--runtime=runc", "--cgroup-manager=cgroupfs", "--events-backend=none"];

/** Rootless podman with a store of its own. Root runs it as nobody. */
export class Podman implements AsyncDisposable {
  readonly #home: string;
  readonly #launcher: string[] = [];

  constructor(resources: Resources) {
    this.#home = resources.temporaryDirectory();
    if (process.geteuid?.() !== 0) return;
    chownSync(this.#home, NOBODY, NOBODY);
    this.#launcher = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups"];
  }

  run(...args: string[]): Promise<RunCosts> {
    return timedRun([...this.#launcher, "podman", ...OPTIONS, ...args], {
      HOME: this.#home,
      XDG_RUNTIME_DIR: this.#home,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.run("rmi", "--all", "--force");
    // This ends the process that holds podman's user namespace.
    await this.run("system", "migrate");
  }
}
