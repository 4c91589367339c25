import { chmodSync, constants, copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ClusterNodes, describeNodes, TestCluster } from "./cluster.ts";
import type { ClusterNode, ClusterNodeOptions } from "./cluster_node.ts";
import { type LineQuality, whyNoDelayRelay } from "./delay_relay.ts";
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
  /** The limits of the line between the VPS and the home, if it has a round trip. @default none */
  readonly quality?: LineQuality;
  /** The first runs on the VPS, and up to three more on boards. @default vps, ann and bob */
  readonly nodes?: ClusterNodes;
  /** Whether the last of `nodes` runs on a second VPS, "vps2", instead of a board. @default false */
  readonly hasSecondVps?: boolean;
  /** Whether the VPS has its floating IP from the start. @default false */
  readonly hasSecondAddress?: boolean;
  /** Whether every machine also has a public address of IPv6. The router's firewall guards those of the boards. @default false */
  readonly hasIpv6?: boolean;
  /** The program that all nodes run. @default the one under test */
  readonly binary?: string;
  /** A file that the nodes see as /etc/resolv.conf. @default the machine's, whose servers they cannot reach */
  readonly resolvConf?: string;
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
  private constructor(
    readonly network: HomeNetwork,
    readonly cluster: TestCluster,
    private readonly machines: readonly HomeMachine[],
  ) {}

  /** Resolves when all nodes see each other. */
  static async start(options: HomeStageOptions = {}): Promise<HomeStage> {
    const nodes = describeNodes(options.nodes ?? { vps: {}, ann: {}, bob: {} });
    await using building = new AsyncDisposableStack();
    const binary = copyBinary(options.binary ?? BINARY, building);
    const { rttMs = 0, hasIpv6 = false, quality } = options;
    const machines = HOME_MACHINES.slice(0, nodes.length);
    if (options.hasSecondVps) machines[machines.length - 1] = "vps2";
    const network = building.use(await HomeNetwork.build(machines, rttMs, hasIpv6, quality));
    const mounting = options.resolvConf === undefined
      ? []
      : ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"', options.resolvConf];
    const placed = nodes.map(([name, given], index): [string, ClusterNodeOptions] => {
      const machine = machines[index]!;
      const enter = ["nsenter", `--net=${network.namespacePath(machine)}`, `--setuid=${NOBODY}`, `--setgid=${NOBODY}`];
      const host = { address: ADDRESSES[machine], command: [...mounting, ...enter, binary], user: NOBODY };
      return [name, { ...given, host }];
    });
    const stage = new HomeStage(network, TestCluster.ofHomes(Object.fromEntries(placed), building.move()), machines);
    try {
      if (options.hasSecondAddress) network.giveVpsSecondAddress();
      await stage.cluster.form();
      return stage;
    } catch (error) {
      await stage[Symbol.asyncDispose]();
      throw error;
    }
  }

  node(machine: HomeMachine): ClusterNode {
    return this.cluster.nodes[this.machines.indexOf(machine)]!;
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

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster[Symbol.asyncDispose]();
  }
}

/** The options of a node on loopback whose agent runs as a normal user, until `cleanup` ends. The test must run as root. */
export function asNormalUser(cleanup: AsyncDisposableStack): ClusterNodeOptions {
  const command = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups", copyBinary(BINARY, cleanup)];
  const network = [
    'host = "127.0.0.1"',
    'addresses = ["127.0.0.1"]',
    "port = 0",
    "gossip_port = 0",
    "multicast = false",
  ];
  return { host: { address: "127.0.0.1", command, user: NOBODY }, network };
}

/** A normal user may be unable to enter the repository, so the stage has a copy of the binary until `cleanup` ends. */
function copyBinary(source: string, cleanup: AsyncDisposableStack): string {
  const folder = mkdtempSync(join(tmpdir(), "cell-test-"));
  cleanup.defer(() => rmSync(folder, { recursive: true, force: true }));
  const binary = join(folder, "cell");
  copyFileSync(source, binary, constants.COPYFILE_FICLONE);
  for (const path of [folder, binary]) chmodSync(path, 0o755);
  return binary;
}
