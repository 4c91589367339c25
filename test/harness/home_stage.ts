import { chmodSync, constants, copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TestCluster } from "./cluster.ts";
import type { ClusterNode, ClusterNodeOptions } from "./cluster_node.ts";
import { whyNoDelayRelay } from "./delay_relay.ts";
import { ADDRESSES, HOME_MACHINES, type HomeMachine, HomeNetwork } from "./home_network.ts";
import { BINARY } from "./isolated_machine.ts";
import { excuse, whyNoRouter } from "./network_namespaces.ts";

/** The user and the group that the agents run as. */
const NOBODY = 65_534;
/** A slow agent runs for so long, and then pauses for so long. */
const SLOW_RUN_MS = 15;
const SLOW_PAUSE_MS = 400;

/** How a home stage differs from the usual one. */
export interface HomeStageOptions {
  /** The round trip between the VPS and the boards. @default 0 */
  readonly rttMs?: number;
  /** For all nodes. @default the timings of a LAN */
  readonly nodes?: ClusterNodeOptions;
  /** The names of the nodes on the VPS and on the two boards. @default vps, ann and bob */
  readonly names?: readonly [string, string, string];
  /** Runs before the nodes start. */
  readonly prepare?: (stage: HomeStage) => void;
}

/** Why this process cannot build a `HomeStage`; undefined when it can. For root with CI=true it throws instead. */
export function whyNoHomeStage(): string | undefined {
  const lacksNsenter = Bun.which("nsenter") === null;
  return whyNoRouter() ?? (lacksNsenter ? excuse("nsenter", "nsenter is not installed") : whyNoDelayRelay());
}

/**
 * The set-up that Cell is for: a VPS, and two boards behind a home router (`home_network.ts`). The three are one cluster, which the
 * VPS has founded. The agents run as a normal user.
 *
 *     await using stage = await HomeStage.start({ rttMs: 30 });
 *     await stage.cutPower("vps");
 *     await stage.boot("vps");
 *
 * `network` has the moves of the router and of addresses.
 */
export class HomeStage implements AsyncDisposable {
  readonly cluster: TestCluster;
  /** Holds a copy of the binary, since a normal user may be unable to enter the repository. */
  readonly #programFolder = mkdtempSync(join(tmpdir(), "cell-test-"));

  private constructor(readonly network: HomeNetwork, { nodes, names = HOME_MACHINES }: HomeStageOptions) {
    const binary = join(this.#programFolder, "cell");
    chmodSync(this.#programFolder, 0o755);
    copyFileSync(BINARY, binary, constants.COPYFILE_FICLONE);
    chmodSync(binary, 0o755);
    const described = HOME_MACHINES.map((machine, index): [string, ClusterNodeOptions] => {
      const enter = ["nsenter", `--net=${network.namespacePath(machine)}`, `--setuid=${NOBODY}`, `--setgid=${NOBODY}`];
      const host = { address: ADDRESSES[machine], command: [...enter, binary], user: NOBODY };
      return [names[index]!, { network: ['preset = "lan"'], ...nodes, host }];
    });
    this.cluster = TestCluster.ofHomes(Object.fromEntries(described));
  }

  /** Resolves when all nodes see each other. */
  static async start(options: HomeStageOptions = {}): Promise<HomeStage> {
    const stage = new HomeStage(await HomeNetwork.build(options.rttMs ?? 0), options);
    try {
      options.prepare?.(stage);
      await stage.cluster.form();
      return stage;
    } catch (error) {
      await stage[Symbol.asyncDispose]();
      throw error;
    }
  }

  node(machine: HomeMachine): ClusterNode {
    return this.cluster.nodes[HOME_MACHINES.indexOf(machine)]!;
  }

  /** Shuts a machine down in order, as its init system would. */
  async shutDown(machine: HomeMachine): Promise<void> {
    await this.node(machine).ok(["down"]);
    await this.cutPower(machine);
  }

  /** Ends all processes of a machine. No packet tells the others of it. */
  async cutPower(machine: HomeMachine): Promise<void> {
    this.node(machine).freeze();
    this.network.switchOff(machine);
    await this.node(machine).kill();
  }

  /** Switches a machine on, and starts its agent as its init system would. */
  async boot(machine: HomeMachine): Promise<void> {
    this.network.switchOn(machine);
    await this.node(machine).up();
  }

  /** Runs `cell restart nucleus` on a machine whose agent gets a few percent of a processor for `slowMs`. */
  async restartAgentSlowly(machine: HomeMachine, slowMs: number): Promise<void> {
    const node = this.node(machine);
    // The agent keeps its pid, because it executes its binary anew.
    const pid = await node.agentPid();
    const restarted = node.cell(["restart", "nucleus"]);
    for (const endMs = performance.now() + slowMs; performance.now() < endMs;) {
      process.kill(pid, "SIGSTOP");
      await Bun.sleep(SLOW_PAUSE_MS);
      process.kill(pid, "SIGCONT");
      await Bun.sleep(SLOW_RUN_MS);
    }
    const { exit, stderr } = await restarted;
    if (exit !== 0) throw new Error(`${node.name}: cell restart nucleus exited with ${exit}:\n${stderr}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.cluster[Symbol.asyncDispose]();
    } finally {
      await this.network[Symbol.asyncDispose]();
      rmSync(this.#programFolder, { recursive: true, force: true });
    }
  }
}
