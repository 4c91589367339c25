import { join } from "node:path";
import { MS } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { removeLogs } from "../../host/logs/mod.ts";
import { lentRunFolder, removeTree } from "../../host/sandbox/mod.ts";
import type { Listener } from "../../net/mod.ts";
import type { DeployedLent, LendingNode } from "../../open/lend/mod.ts";
import { removeView, stopOffering } from "../../package/mod.ts";
import type { AgentService } from "../api/mod.ts";
import { codeOf, deploy, type LocalServices } from "../services/mod.ts";
import { isLent, neededReleases, type StoredService } from "../../state/mod.ts";
import { isStopped } from "../supervisor/mod.ts";
import { listenToLentWorkers } from "./lent_worker_socket.ts";

/** The time that the instances of a removed service have for their last calls. */
const KILL_MS = 500 * MS;

/** The parts of the agent that lending needs. */
export interface LendAdapterOptions {
  readonly local: LocalServices;
  readonly node: Pick<AgentService, "removeAny">;
  /** See `HostAdapter.invite`. */
  invite(authority: string): void;
  /** Returns the objects that handle the agent's RPC methods. */
  handlers(): readonly object[];
  log(line: string): void;
}

/** Deploys and removes the lent services of this node. */
export class LentServices implements LendingNode {
  #listener: Promise<Listener> | undefined;

  constructor(private readonly options: LendAdapterOptions) {}

  /** Opens the socket without which no lent worker starts. */
  async listen(): Promise<void> {
    this.#listener ??= listenToLentWorkers(this.options.handlers(), this.options.log).catch((error: unknown) => {
      this.#listener = undefined;
      throw error;
    });
    await this.#listener;
  }

  async close(): Promise<void> {
    const listener = this.#listener;
    this.#listener = undefined;
    await (await listener)?.close();
  }

  deployed(): DeployedLent[] {
    return this.options.local.supervisor.deployed.all().filter(isLent).map((stored) => {
      const newest = stored.releases.at(-1)!;
      return {
        name: stored.name,
        package: newest.package,
        origin: newest.marks.origin as DeployedLent["origin"],
        packages: neededReleases(stored).map((release) => release.package),
        ...this.#stateOf(stored),
      };
    });
  }

  async deploy(request: Parameters<LendingNode["deploy"]>[0]): Promise<void> {
    const { local } = this.options;
    local.assertOpen("lending");
    const code = await codeOf({ ...request, service: request.origin.service });
    // A trial could bring the earlier release back, and only the author's history decides which one runs.
    await local.withLock(request.service, () => deploy({ ...request, isUntried: true }, code, local));
    await this.listen();
  }

  async remove(name: string): Promise<void> {
    const { local: { supervisor: { core, processes } }, node } = this.options;
    // A drain would let withdrawn code run on for as long as its package asks.
    const killing = setInterval(() => core.instancesOf(name).forEach(({ id }) => processes.kill(id)), KILL_MS);
    await node.removeAny(name).finally(() => clearInterval(killing));
    removeLogs(name);
    removeView(name);
    removeTree(join(home(), "data", name));
    const listener = await this.#listener;
    if (this.deployed().length > 0) return;
    // Nothing is awaited until the folder is gone, since a deploy may need a new socket in it.
    this.#listener = undefined;
    const closed = listener?.close();
    removeTree(lentRunFolder());
    await closed;
  }

  async discard(packages: readonly string[]): Promise<void> {
    const { local } = this.options;
    const needed = local.store.services().flatMap(neededReleases).map((release) => release.package);
    const unneeded = packages.filter((sha256) => !needed.includes(sha256));
    if (unneeded.length === 0) return;
    unneeded.forEach(stopOffering);
    local.prune();
    await local.pruningDone();
  }

  #stateOf(stored: StoredService): Pick<DeployedLent, "state" | "instances"> {
    const { core } = this.options.local.supervisor;
    const instances = core.instancesOf(stored.name).filter(({ pid }) => pid !== undefined).length;
    if (isStopped(stored)) return { state: "stopped", instances };
    if (core.service(stored.name)?.state === "down") return { state: "failing", instances };
    return { state: instances === 0 ? "asleep" : "running", instances };
  }
}
