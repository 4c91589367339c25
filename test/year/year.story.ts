/**
 * A year of production in less than an hour. The shop, Node-RED, Datasette and PocketBase run behind HTTPS on a VPS and two boards
 * that are 30 ms away. An operator deploys, upgrades and repairs with the manual's commands, while a client of each
 * application writes and reads. CELL_SEED repeats the choices of one seed. The nodes' logs stay in
 * `dist/year-SEED.log`.
 *
 * `calendar.ts` orders the events, which are in `changes.ts` and `accidents.ts`.
 *
 * @exclusive
 * @soak 5 seeds of 35 minutes
 */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { HOUR } from "../../lib/base/mod.ts";
import { Random } from "../../lib/base/sim/mod.ts";
import { IS_SOAK, lacksTools } from "../../lib/base/testing/mod.ts";
import { lacksSsh, until } from "../harness/mod.ts";
import { lacksPublicStage } from "../https/fixtures/public_stage.ts";
import { calendar, type YearEvent } from "./calendar.ts";
import { lacksExamples } from "./examples.ts";
import { saveLogs, unexplainedWarnings } from "./log_warnings.ts";
import { isOneAlarmAtMost, unresolved } from "./notifications.ts";
import { Production } from "./production.ts";
import { type Period, periodAt, report } from "./report.ts";
import { type Level, OBSERVATION_MS, ResourceWatch } from "./resources.ts";
import { PATIENCE_MS, YearStage } from "./year_stage.ts";

const SEED = Number(process.env["CELL_SEED"] ?? 1);

/** Plays events one after the other, and checks the notifications from each accident to the next. */
class Year {
  readonly periods: Period[] = [];
  #messagesChecked = 0;

  constructor(private readonly production: Production, private readonly seed: number) {}

  async play({ kind, isAccident = false, play }: YearEvent): Promise<void> {
    const { production } = this;
    if (isAccident) await this.play({ kind: "nothing", play: () => this.untilAllClear() });
    console.log(`${new Date().toISOString()} seed ${this.seed}: ${kind}`);
    this.periods.push({ kind, isAccident, startedAtMs: Date.now() });
    await play();
    if (isAccident) await production.untilRedundant();
    await Promise.all(production.clients.map((client) => client.settle()));
    if (isAccident) await production.findLostWrites();
  }

  async untilAllClear(): Promise<void> {
    const { faults, stage: { webhook: { messages } } } = this.production;
    const since = (): string[] => messages.slice(this.#messagesChecked);
    await until(() => unresolved(since()).length === 0, "the all-clear", PATIENCE_MS).catch(() => {});
    const accident = this.periods.findLast(({ isAccident }) => isAccident)?.kind;
    const isRight = accident === undefined ? since().length === 0 : isOneAlarmAtMost(since());
    if (!isRight) faults.push(`the messages after ${accident ?? "the start"}:\n${since().join("\n--\n")}`);
    this.#messagesChecked = messages.length;
  }
}

function lacksYearTools(): boolean {
  return lacksPublicStage() || lacksSsh() || lacksTools("unshare", "mkfs.ext4", "sqlite3", "python3") ||
    lacksExamples();
}

test.skipIf(!IS_SOAK || lacksYearTools()).each([SEED])("a year with seed %d", async (seed) => {
  await using stage = await YearStage.start();
  await using production = new Production(stage);
  await production.open();
  let levels: Level[] = [];
  const year = new Year(production, seed);
  try {
    for (const event of calendar(production, new Random(seed))) await year.play(event);
    using resources = new ResourceWatch(stage);
    // No condition shows that nothing grows.
    await year.play({ kind: "nothing", play: () => Bun.sleep(OBSERVATION_MS).then(() => year.untilAllClear()) });
    levels = resources.levels();
    await production.findLostWrites();
  } catch (error) {
    production.faults.push(`the year ended early: ${(error as Error).message}`);
  }
  saveLogs(stage, join(import.meta.dir, `../../dist/year-${seed}.log`));
  console.table(report(production, year.periods));

  const visits = production.clients.flatMap(({ history }) => history);
  const failures = visits.flatMap(({ host, endedAtMs, failure }) => {
    const period = periodAt(year.periods, endedAtMs);
    if (failure === undefined || period?.isAccident) return [];
    return `${new Date(endedAtMs).toISOString()} ${host} during ${period?.kind}: ${failure}`;
  });
  console.log(levels.map(({ text }) => text).filter((text) => /nucleus|gateway|disk/.test(text)).join("\n"));
  expect({
    faults: production.faults,
    failures,
    lost: [...production.lost, ...visits.filter(({ missing }) => missing !== undefined)],
    growing: levels.filter(({ isLevel }) => !isLevel).map(({ text }) => text),
    warnings: unexplainedWarnings(stage, year.periods),
  }).toEqual({ faults: [], failures: [], lost: [], growing: [], warnings: [] });
  expect(levels).not.toBeEmpty();
  // The first order, the operator's renewal, and at least one that Cell has begun by itself.
  for (const host of production.hosts) expect(stage.authority.front.orders(host), host).toBeGreaterThanOrEqual(3);
}, 2 * HOUR);
