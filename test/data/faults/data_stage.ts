import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/mod.ts";
import type { NodeDataStatus, OwnedDataStatus } from "../../../lib/service/agent_api/mod.ts";
import type { MemberStatus } from "../../../lib/store/client/mod.ts";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, HomeStage, until, whyNoHomeStage } from "../../harness/mod.ts";
import { startNamespaceRelay } from "../../harness/namespace_relay.ts";
import { LoopDisk } from "./loop_disk.ts";
import { deployService, DRIZZLE_FOLDER, type Service, SERVICES } from "./services.ts";

/** Each has a copy of each service, a member of the store, and a gateway. */
export const MACHINES = ["vps", "ann", "bob"] as const;
export type Machine = (typeof MACHINES)[number];

/** The longest wait for the services to recover from a fault. It allows for a busy machine. */
export const RECOVERY_MS_MAX: number = 3 * MINUTE;

/** Whether tests with a `DataStage` are skipped. */
export function lacksDataStage(): boolean {
  return whyNoHomeStage() !== undefined || lacksTools("mkfs.ext4", "python3", "setpriv") ||
    (!existsSync("/dev/loop-control") && skipsWithout("loop devices")) ||
    (!existsSync(DRIZZLE_FOLDER) && skipsWithout("drizzle"));
}

/** The home stage with the services of `services.ts`, and each home on a disk of its own. */
export class DataStage implements AsyncDisposable {
  readonly #disks = new Map<Machine, LoopDisk>();
  readonly #relays = new Map<Machine, AsyncDisposable>();

  private constructor(private readonly home: HomeStage) {}

  /** Resolves when all copies are in sync. */
  static async start(): Promise<DataStage> {
    await using building = new AsyncDisposableStack();
    const stage = building.use(new DataStage(await HomeStage.start({ rttMs: 30 })));
    await stage.explaining(() => stage.#setUp());
    building.move();
    return stage;
  }

  node(machine: Machine): ClusterNode {
    return this.home.node(machine);
  }

  disk(machine: Machine): LoopDisk {
    return this.#disks.get(machine)!;
  }

  folder(machine: Machine, service: Service): string {
    return join(this.node(machine).home, "data", service);
  }

  /** Calls a method at a machine's own gateway, which a partition does not cut off from the caller. */
  async call<T>(machine: Machine, service: Service, method: string, args: object, timeoutMs = MINUTE): Promise<T> {
    const response = await fetch(`http://${service === "python" ? "python." : ""}localhost/${service}/${method}`, {
      unix: this.#socket(machine),
      method: "POST",
      // The gateway may close an idle connection just as a call reuses it.
      keepalive: false,
      headers: { "content-type": "application/json" },
      body: JSON.stringify(args),
      signal: AbortSignal.timeout(timeoutMs),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${service}.${method} at ${machine}: ${response.status} ${text.trim()}`);
    return JSON.parse(text || "null") as T;
  }

  /** The owner's view. All agents have to run. */
  async status(service: Service): Promise<OwnedDataStatus | undefined> {
    for (const machine of MACHINES) {
      const status = await this.node(machine).ask<NodeDataStatus>("dataStatus", service).catch(() => undefined);
      if (status?.owned) return status.owned;
    }
    return undefined;
  }

  /** Waits until any one machine may be lost. */
  async untilInSync(copyMsMax = RECOVERY_MS_MAX): Promise<void> {
    for (const service of SERVICES) {
      const states = async () => (await this.status(service))?.copies.map(({ state }) => state).join();
      await until(async () => await states() === "owner,in sync,in sync", `three copies of ${service}`, copyMsMax);
    }
    let members: MemberStatus[] = [];
    const hasThreeVoters = async (): Promise<boolean> => {
      members = await this.node("vps").json<MemberStatus[]>(["consensus", "members", "--json"]).catch(() => []);
      return members.length === 3 && members.every(({ role, is_reachable }) => role !== "learner" && is_reachable);
    };
    await until(hasThreeVoters, () => `three voters: ${JSON.stringify(members)}`, RECOVERY_MS_MAX);
  }

  /** Makes a machine the owner of these services. */
  async moveTo(machine: Machine, services: readonly Service[] = SERVICES): Promise<void> {
    await Promise.all(services.map(async (service) => {
      const owner = async () => (await this.status(service))?.copies[0]?.node;
      const from = await until(owner, `an owner of ${service}`, RECOVERY_MS_MAX);
      if (from !== machine) await this.node("vps").ok(["move", service, from, machine]);
      await until(async () => await owner() === machine, `${machine} to own ${service}`, RECOVERY_MS_MAX);
    }));
    await this.untilInSync();
  }

  /** The machines stop at once, and lose all that they have not synced. */
  async cutPower(...machines: Machine[]): Promise<void> {
    for (const machine of machines) this.node(machine).freeze();
    await Promise.all(machines.map(async (machine) => {
      await this.disk(machine).cutPower();
      await this.home.cutPower(machine);
      await this.#relays.get(machine)![Symbol.asyncDispose]();
      await this.disk(machine).restorePower();
    }));
  }

  async boot(machine: Machine): Promise<void> {
    await this.home.boot(machine);
    await this.#startRelay(machine);
  }

  /** Drops all packets between a machine and the others, until the result is disposed of. */
  isolate(machine: Machine): Disposable {
    return this.home.network.isolate(machine);
  }

  /** Like `rm -rf`, it may leave files that running processes make meanwhile. */
  async deleteHome(machine: Machine): Promise<void> {
    await Bun.$`find ${this.node(machine).home} -mindepth 1 -delete`.quiet().nothrow();
  }

  /** Runs `work`, and adds the state and the logs of all machines to its error. */
  async explaining(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      for (const node of this.home.cluster.nodes) node.thaw();
      console.error((await Promise.all(MACHINES.map((machine) => this.#describe(machine)))).join("\n"));
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using parts = new AsyncDisposableStack();
    for (const part of [this.home, ...this.#disks.values(), ...this.#relays.values()]) parts.use(part);
    for (const node of this.home.cluster.nodes) await node.kill();
  }

  async #setUp(): Promise<void> {
    await Promise.all(MACHINES.map(async (machine) => {
      const node = this.node(machine);
      await node.ok(["down"]);
      this.#disks.set(machine, new LoopDisk(node.home));
      await this.disk(machine).format();
      await node.up();
      await this.#startRelay(machine);
    }));
    await this.home.cluster.untilAgreed();
    await untilNodeSpecsKnown(this.home.cluster.nodes);
    await this.node("vps").ok(["deploy", "gateway", "--no-tokens", "--keep", "every-node"]);
    for (const service of SERVICES) await deployService(this.node("vps"), service);
    await this.untilInSync();
  }

  async #describe(machine: Machine): Promise<string> {
    const node = this.node(machine);
    const { stdout, stderr } = await node.cell(["health"]);
    const log = await Bun.$`tail -n 60 ${node.home}/logs/nucleus.log`.nothrow().text();
    return `--- ${machine}\n${stdout}${stderr}${log}`;
  }

  async #startRelay(machine: Machine): Promise<void> {
    const route = { from: { path: this.#socket(machine) }, to: { host: "127.0.0.1", port: 8080 } };
    rmSync(route.from.path, { force: true });
    this.#relays.set(machine, await startNamespaceRelay(this.home.network.namespacePath(machine), [route]));
  }

  #socket(machine: Machine): string {
    return join(this.node(machine).folder, "gateway.sock");
  }
}
