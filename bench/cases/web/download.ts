import { join } from "node:path";
import { GIB, MIB, SECOND } from "../../../lib/base/mod.ts";
import { ADDRESSES, type HomeStage, lacksSsh, SshServer, until } from "../../../test/harness/mod.ts";
import { releasedBinary, whyNoReleasedBinary } from "../../../test/release/fixtures/released_binary.ts";
import { type Case, type CaseContext, compare, takeTurns } from "../../harness/mod.ts";
import { readOwnCosts, withDescendants } from "../read_process_costs.ts";
import { APP_PATH } from "./fronts.ts";
import { deployOnBoard, skipsWithoutStage, startStage } from "./relay.ts";
import { WebClient } from "./web_client.ts";

const ROUNDS = { warmUps: 2, rounds: 5 };
const ROUND_BYTES = 64 * MIB;
/** The ports are in the stage's namespaces. */
const SSH_PORT = 2222;
const APP_PORT = 3000;
const METRICS = {
  vps: { metric: "CPU time of the tunnel's end on the VPS", unit: "s/GiB" },
  board: { metric: "CPU time of the tunnel's end on the board", unit: "s/GiB" },
  all: { metric: "CPU time of all but the client", unit: "s/GiB" },
  rate: { metric: "rate", unit: "MiB/s" },
};

type Metric = keyof typeof METRICS;
type Round = () => Promise<Record<Metric, number>>;

/** The line has no delay, because its emulation would take more CPU time than the tunnel. */
export const webDownload: Case = {
  name: "web-download",
  summary: "CPU time of a download from a board through the VPS, beside cfcee229 and ssh -R (needs root)",
  needsBinary: true,
  async measure(context) {
    if (skipsWithoutStage(context)) return [];
    const reason = lacksSsh() ? "OpenSSH's client or server is not installed" : whyNoReleasedBinary("cfcee229");
    if (reason !== undefined) {
      context.progress(`skipped: ${reason}`);
      return [];
    }
    await using stage = await startStage({ binary: context.binary });
    await using released = await startStage({ binary: await releasedBinary("cfcee229") });
    using ssh = new SshServer({});
    const { ours, ...references } = await takeTurns(ROUNDS, {
      "ssh -R": await throughSsh(context, stage, ssh),
      ours: await throughCell(context, stage),
      cfcee229: await throughCell(context, released),
    });
    return Object.entries(references).flatMap(([reference, rounds]) =>
      (Object.keys(METRICS) as Metric[]).map((key) => {
        const hasTarget = reference === "cfcee229" && (key === "vps" || key === "board");
        return compare(
          { ours: ours.map((round) => round[key]), reference: rounds.map((round) => round[key]) },
          { ...METRICS[key], reference, ...hasTarget && { target: { ratioMax: 0.25 } } },
        );
      })
    );
  },
};

async function throughCell(context: CaseContext, stage: HomeStage): Promise<Round> {
  const client = await deployOnBoard(context, stage, "fetch");
  const vps = stage.node("vps");
  const board = stage.node("ann");
  return roundOf(client, [await vps.agentPid()], [await board.agentPid()], [...vps.pids(), ...board.pids()]);
}

/** Starts the application on the board, and forwards its port from the VPS. */
async function throughSsh(
  { resources }: CaseContext,
  { network }: HomeStage,
  { folder, clientConfig }: SshServer,
): Promise<Round> {
  const on = (machine: "vps" | "ann"): string[] => ["nsenter", `--net=${network.namespacePath(machine)}`];
  const app = resources.start([...on("ann"), process.execPath, APP_PATH], { env: { PORT: `${APP_PORT}` } });
  // The session outlives the listener, and the stage's network may be gone before ssh can close it.
  const listen = ["-oClientAliveInterval=3", "-oPidFile=none", `-oListenAddress=${ADDRESSES.vps}:${SSH_PORT}`];
  const sshd = resources.start([...on("vps"), "/usr/sbin/sshd", "-De", "-f", join(folder, "sshd_config"), ...listen]);
  const login = ["-F", clientConfig, "-i", join(folder, "vps.key"), "-oProxyCommand=none", "-oConnectionAttempts=10"];
  const forward = ["-NR", `${APP_PORT}:127.0.0.1:${APP_PORT}`, `-p${SSH_PORT}`, ADDRESSES.vps];
  const ssh = resources.start([...on("ann"), "ssh", ...login, ...forward]);
  const client = new WebClient(resources, { port: APP_PORT, host: "app.test" }, on("vps"));
  await until(() => client.run("isAnswered"), "ssh to forward the port");
  const servers = withDescendants([sshd.pid]);
  return roundOf(client, servers, [ssh.pid], [...servers, ssh.pid, app.pid]);
}

/** Returns a function that measures one download. The arguments after `client` are pids. */
function roundOf(client: WebClient, ...groups: [vps: number[], board: number[], all: number[]]): Round {
  const read = (): number[] => groups.map((pids) => pids.reduce((sum, pid) => sum + readOwnCosts(pid).cpuMs, 0));
  return async () => {
    const before = read();
    const elapsedMs = await client.run("download", ROUND_BYTES);
    const [vps, board, all] = read().map((cpuMs, index) => (cpuMs - before[index]!) / SECOND * GIB / ROUND_BYTES);
    return { vps: vps!, board: board!, all: all!, rate: ROUND_BYTES / MIB / elapsedMs * SECOND };
  };
}
