import { readFileSync, readlinkSync } from "node:fs";
import { GIB, MIB } from "../../../lib/base/mod.ts";
import { untilNodeSpecsKnown } from "../../../test/cluster/fleet/hello_fixture.ts";
import { HomeStage, type HomeStageOptions, until, whyNoHomeStage } from "../../../test/harness/mod.ts";
import {
  type Case,
  type CaseContext,
  compare,
  type Measurement,
  median,
  percentile,
  takeTurns,
} from "../../harness/mod.ts";
import { readOwnCosts } from "../read_process_costs.ts";
import { APP_SOURCE, appConfig, startApp } from "./fronts.ts";
import { WebClient } from "./web_client.ts";

const GATEWAY_PORT = 8080;
const MEMORY_POLL_MS = 50;
const LINE = { rttMs: 40, quality: { bitsPerSecond: 20e6 } };
const ROUNDS = { warmUps: 0, rounds: 7 };
const ROUND_MS = 4000;

/** The growth is the peak of a process's private memory, less its value after one small request. */
export const webTransfer: Case = {
  name: "web-transfer",
  summary: "memory during 1 GiB up and down at once, from a VPS to a board behind a router (needs root)",
  needsBinary: true,
  async measure(context) {
    if (skipsWithoutStage(context)) return [];
    const app = await startApp(context);
    const direct = await transfer(new WebClient(context.resources, app), app.pids);
    const reference = "the application alone, on loopback";
    const measurements: Measurement[] = [];
    for (const name of ["program", "fetch"] as const) {
      await using stage = await startStage({});
      const client = await deployOnBoard(context, stage, name);
      // The program is the same as without Cell, so its memory is not Cell's.
      const pids = stage.cluster.nodes.flatMap((node) => node.pids()).filter((pid) =>
        !commandOf(pid).endsWith(" index.ts")
      );
      const { growths, rate } = await transfer(client, pids);
      pids.forEach((pid, index) =>
        context.progress(
          `${growths[index]!.toFixed(0)} MiB: ${commandOf(pid).slice(0, 60)}, CPU ${readOwnCosts(pid).cpuMs} ms`,
        )
      );
      measurements.push({
        metric: `${name}: largest growth of a process`,
        unit: "MiB",
        value: Math.max(...growths),
        reference,
        referenceValue: direct.growths[0]!,
        target: { valueMax: 64 },
      }, { metric: `${name}: each direction`, unit: "MiB/s", value: rate, reference, referenceValue: direct.rate });
    }
    return measurements;
  },
};

/** A round has about 50 requests, so its p99 is close to its slowest request. */
export const webBeside: Case = {
  name: "web-beside",
  summary: "small requests beside large transfers, to a board behind 40 ms and 20 Mbit/s (needs root)",
  needsBinary: true,
  async measure(context) {
    if (skipsWithoutStage(context)) return [];
    await using stage = await startStage(LINE);
    const client = await deployOnBoard(context, stage, "fetch");
    const beside = (downloads: number, uploads: number) => () => client.run("beside", downloads, uploads, ROUND_MS);
    const { alone, ...others } = await takeTurns(ROUNDS, {
      alone: beside(0, 0),
      "a download": beside(1, 0),
      "4 downloads": beside(4, 0),
      "an upload": beside(0, 1),
    });
    const percentiles = (rounds: typeof alone, share: number): number[] =>
      rounds.map(({ timesMs }) => percentile(timesMs, share));
    return Object.entries(others).flatMap(([name, rounds]): Measurement[] => {
      const row = (label: string, share: number): Measurement =>
        compare(
          { ours: percentiles(rounds, share), reference: percentiles(alone, share) },
          { metric: `${label} beside ${name}`, unit: "ms", reference: "without" },
        );
      const value = median(rounds.map(({ megabitsPerSecond }) => megabitsPerSecond));
      const rate = { metric: `rate of ${name}`, unit: "Mbit/s", value, reference: "the line" };
      return [
        row("p50", 0.5),
        { ...row("p99", 0.99), ...name === "a download" && { target: { ratioMax: 2 } } },
        ...value > 0 ? [{ ...rate, referenceValue: LINE.quality.bitsPerSecond / 1e6 }] : [],
      ];
    });
  },
};

/** Whether this machine cannot build the home stage. Says why. */
export function skipsWithoutStage({ progress }: CaseContext): boolean {
  const reason = whyNoHomeStage();
  if (reason !== undefined) progress(`skipped: ${reason}`);
  return reason !== undefined;
}

/** Starts a VPS and one board. */
export function startStage(line: HomeStageOptions): Promise<HomeStage> {
  return HomeStage.start({ ...line, nodes: { vps: { network: [] }, ann: { network: [] } } });
}

/** Resolves to a client on the VPS. The program runs on the Bun in Cell's executable, which the stage's user may read. */
export async function deployOnBoard(
  { resources }: CaseContext,
  stage: HomeStage,
  name: "program" | "fetch",
): Promise<WebClient> {
  const vps = stage.node("vps");
  const board = stage.node("ann");
  for (const { home } of [vps, board]) resources.adoptHome(home);
  await untilNodeSpecsKnown(stage.cluster.nodes);
  await vps.ok(["deploy", "gateway"]);
  const bun = ["env", "BUN_BE_BUN=1", readlinkSync(`/proc/${await board.agentPid()}/exe`)];
  board.write(`${name}/index.ts`, APP_SOURCE);
  board.write(`${name}/cell.toml`, appConfig(name, name === "program" ? [...bun, "index.ts"] : undefined));
  await board.ok(["deploy", name]);
  await until(async () => (await vps.discover(name)).length > 0, "the VPS to know the service");
  const enter = ["nsenter", `--net=${stage.network.namespacePath("vps")}`];
  const client = new WebClient(resources, { port: GATEWAY_PORT, host: `${name}.test` }, enter);
  await client.run("once");
  return client;
}

/** The growth of each process in MiB, and the MiB a second. */
async function transfer(client: WebClient, pids: readonly number[]): Promise<{ growths: number[]; rate: number }> {
  const read = (): number[] => pids.map((pid) => readOwnCosts(pid).privateBytes / MIB);
  const before = read();
  let growths = pids.map(() => 0);
  const poll = setInterval(() => {
    growths = read().map((now, index) => Math.max(growths[index]!, now - before[index]!));
  }, MEMORY_POLL_MS);
  const elapsedMs = await client.run("transfer", GIB).finally(() => clearInterval(poll));
  return { growths, rate: GIB / MIB / elapsedMs * 1000 };
}

function commandOf(pid: number): string {
  return readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ").trim();
}
