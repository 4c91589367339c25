import { existsSync } from "node:fs";
import { CellError, toCellError } from "../../base/mod.ts";
import { lendingsFile } from "../../host/home/mod.ts";
import type { Lender } from "../../open/lend/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { isLent } from "../../state/mod.ts";
import type { LendAdapterOptions, LentServices } from "./lent_services.ts";

/** Connects `lib/open/lend` with this agent. That part is loaded only if the machine lends, or a command asks. */
export class LendAdapter {
  #services: Promise<LentServices> | undefined;
  #lender: Promise<Lender> | undefined;
  #loaded: { services?: LentServices; lender?: Lender } = {};

  constructor(private readonly options: LendAdapterOptions) {}

  /** Resumes lending. */
  start(): void {
    const { local, log } = this.options;
    if (!existsSync(lendingsFile()) && !local.supervisor.deployed.all().some(isLent)) return;
    this.lender().then((lender) => lender.reconcile())
      .catch((error: unknown) => log(`error: lending: ${toCellError(error).message}`));
  }

  async close(): Promise<void> {
    this.#loaded.lender?.close();
    await this.#loaded.services?.close();
  }

  /** The node for `runLent`. */
  services(): Promise<LentServices> {
    return this.#services ??= import("./lent_services.ts")
      .then(({ LentServices }) => this.#loaded.services = new LentServices(this.options));
  }

  /** Answers `LendApi`. */
  lender(): Promise<Lender> {
    return this.#lender ??= outsideCalls(() => this.#load()).catch((error: unknown) => {
      // The owner may repair a damaged file.
      this.#lender = undefined;
      throw error;
    });
  }

  async #load(): Promise<Lender> {
    const { local, log } = this.options;
    const { fetchOpenRelease, Lender } = await import("../../open/mod.ts");
    const { dhtProviders, RegistryFetcher } = await import("../../registry/mod.ts");
    const node = await this.services();
    const lender = this.#loaded.lender = new Lender({
      node,
      watchedLimits: () => {
        const { sandboxes } = local.supervisor;
        const problem = sandboxes === undefined ? "this agent has no sandboxes" : sandboxes.lentProblem();
        if (problem === undefined) return sandboxes!.limiter.watchedIfLent();
        throw new CellError("FAILED_PRECONDITION", `lending needs bubblewrap, but ${problem}. See cell doctor`);
      },
      renewHistory: async (authority) => {
        const warnings: string[] = [];
        await new RegistryFetcher((line) => warnings.push(line)).history(authority, []);
        return warnings;
      },
      invite: async (authority) => {
        const hasSeeds = (await dhtProviders(authority)).length > 0;
        if (hasSeeds) this.options.invite(authority);
        return hasSeeds;
      },
      fetchPackage: (release) => fetchOpenRelease(release, (line) => log(`warn: lending: ${line}`)),
      now: Date.now,
      log,
    });
    if (node.deployed().length > 0) await node.listen();
    return lender;
  }
}
