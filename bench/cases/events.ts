import { closeSync, fdatasyncSync, openSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import {
  AgentHome,
  type Case,
  type CaseContext,
  compare,
  findNatsServer,
  freePort,
  installPeers,
  type Measurement,
  PEERS_DIRECTORY,
  takeTurns,
  type Target,
} from "../harness/mod.ts";
import type { EventFigures, EventRound } from "../load/event_load.ts";

const ROUNDS = { warmUps: 1, rounds: 7 };
const FLOOD: EventRound = { inFlight: 64, durationMs: 1000, pauseMs: 0 };
const SINGLY: EventRound = { inFlight: 1, durationMs: 500, pauseMs: 0 };
const PACED: EventRound = { inFlight: 1, durationMs: 700, pauseMs: 5 };
const SERVICE = join(import.meta.dir, "../services/pubsub.ts");

type Side = (round: EventRound) => Promise<EventFigures>;

/** Events through one node, each on disk before it is acknowledged. */
export const events: Case = {
  name: "events",
  summary: "events a second and the time to their handler, beside nats-server with synced JetStream (needs the peers)",
  needsBinary: true,
  async measure(context) {
    await installPeers(context.progress);
    const { path, version, canSync } = findNatsServer(context);
    const home = await AgentHome.up(context);
    await home.cell("deploy", SERVICE);
    const cell: Side = (round) => home.askInstance("pubsub@1", "round", round);
    const unsynced = await startNats(context, path, "");
    const nats = canSync ? await startNats(context, path, "sync_interval: always") : unsynced;
    const reference = `nats-server ${version}, JetStream files, ${canSync ? "synced" : "NOT synced: it is too old"}`;
    const flood = await takeTurns(ROUNDS, {
      cell: () => cell(FLOOD),
      nats: () => nats(FLOOD),
      fast: () => unsynced(FLOOD),
    });
    const disk = () => Promise.resolve({ ...flood.cell[0]!, acknowledgedPerSecond: syncsPerSecond(context) });
    const singly = await takeTurns(ROUNDS, { cell: () => cell(SINGLY), nats: () => nats(SINGLY), disk });
    const paced = await takeTurns(ROUNDS, { cell: () => cell(PACED), nats: () => nats(PACED) });

    type Rounds = { cell: EventFigures[]; nats: EventFigures[] };
    const row = (metric: string, rounds: Rounds, figure: keyof EventFigures, target?: Target): Measurement =>
      compare({ ours: rounds.cell.map((one) => one[figure]), reference: rounds.nats.map((one) => one[figure]) }, {
        ...{ metric: `cell: ${metric}`, unit: figure.endsWith("Micros") ? "us" : "events/s", reference },
        ...canSync && target !== undefined && { target },
      });
    const lost = (side: keyof Rounds) =>
      [flood, singly, paced].flatMap((rounds) => rounds[side]).reduce((sum, { lost }) => sum + lost, 0);
    return [
      row("acknowledged, 64 in flight", flood, "acknowledgedPerSecond", { ratioMin: 0.5 }),
      row("handled, 64 in flight", flood, "handledPerSecond"),
      {
        ...row("acknowledged, 64 in flight", { ...flood, nats: flood.fast }, "acknowledgedPerSecond"),
        reference: `nats-server ${version}, JetStream files, not synced (its default)`,
      },
      row("acknowledged, one at a time", singly, "acknowledgedPerSecond", { ratioMin: 0.5 }),
      {
        ...row("acknowledged, one at a time", { ...singly, nats: singly.disk }, "acknowledgedPerSecond"),
        reference: "append 100 bytes and fdatasync",
      },
      row("publish to handler, p50", paced, "p50Micros", { ratioMax: 1 }),
      row("publish to handler, p99", paced, "p99Micros"),
      {
        ...{ metric: "cell: lost", unit: "events", value: lost("cell") },
        ...{ reference, referenceValue: lost("nats"), target: { valueMax: 0 } },
      },
    ];
  },
};

/** Starts a server on loopback with one more setting of JetStream, and its client. */
async function startNats({ resources }: CaseContext, path: string, setting: string): Promise<Side> {
  const folder = resources.temporaryDirectory();
  const port = freePort();
  const config = join(folder, "nats.conf");
  writeFileSync(
    config,
    `listen: 127.0.0.1:${port}\njetstream {\nstore_dir: ${JSON.stringify(folder)}\n${setting}\n}\n`,
  );
  resources.start([path, "--config", config]);
  const client = resources.start([process.execPath, join(PEERS_DIRECTORY, "nats.mjs"), String(port)]);
  await client.answer();
  return (round) => client.ask(round) as Promise<EventFigures>;
}

/** The floor: the disk alone. */
function syncsPerSecond({ resources }: CaseContext): number {
  const file = openSync(join(resources.temporaryDirectory(), "log"), "a");
  const startMs = performance.now();
  let count = 0;
  for (; performance.now() - startMs < SINGLY.durationMs; count++) {
    writeSync(file, new Uint8Array(100));
    fdatasyncSync(file);
  }
  closeSync(file);
  return count / (performance.now() - startMs) * 1000;
}
