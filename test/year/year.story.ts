/**
 * A year of production in less than an hour. The shop, Node-RED, Datasette or PocketBase, and a Compose project with
 * PostgreSQL and Redis run on a VPS and two boards that are 30 ms away. An operator deploys, upgrades and repairs with the
 * manual's commands, while a client of each application writes and reads. CELL_SEED repeats the choices of one seed.
 * The nodes' logs stay in `dist/year-SEED.log`.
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
import { lacksSsh } from "../harness/mod.ts";
import { lacksPublicStage } from "../https/fixtures/public_stage.ts";
import { lacksDebianImages } from "../images/kit/mod.ts";
import { NEWEST_RELEASE, whyNoReleasedBinary } from "../release/fixtures/released_binary.ts";
import { calendar } from "./calendar.ts";
import { lacksExamples } from "./examples.ts";
import { saveLogs, unexplainedWarnings } from "./log_warnings.ts";
import { Production } from "./production.ts";
import { periodAt, report } from "./report.ts";
import { type Level, levelsAtRest } from "./resources.ts";
import { Year } from "./year.ts";
import { YearStage } from "./year_stage.ts";

const SEED = Number(process.env["CELL_SEED"] ?? 1);

function lacksYearTools(): boolean {
  return lacksPublicStage() || lacksSsh() || lacksTools("unshare", "mkfs.ext4", "sqlite3", "python3", "bwrap") ||
    lacksExamples() || lacksDebianImages() || whyNoReleasedBinary(NEWEST_RELEASE) !== undefined;
}

test.skipIf(!IS_SOAK || lacksYearTools()).each([SEED])("a year with seed %d", async (seed) => {
  await using stage = await YearStage.start();
  await using production = new Production(stage, seed);
  await production.open();
  let levels: Level[] = [];
  const year = new Year(production, seed);
  try {
    for (const event of calendar(production, new Random(seed))) await year.play(event);
    await year.play({
      kind: "nothing",
      play: async () => {
        levels = await levelsAtRest(stage);
        await year.untilAllClear();
      },
    });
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
}, 3 * HOUR);
