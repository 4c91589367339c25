/** A job of every minute during a storm on the home stage. Each round of accidents begins just before the job is due. */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { Random } from "../../lib/base/sim/mod.ts";
import { IS_SOAK, soakSize } from "../../lib/base/testing/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { loggedRuns, tickSource } from "../events/schedule_fixture.ts";
import { HomeStage, shareFolder, until, whyNoHomeStage } from "../harness/mod.ts";
import { chooseRound, describeRound, play } from "./storm_moves.ts";

const ROUNDS = soakSize(0, 4);

async function playStorm(hasStore: boolean): Promise<void> {
  const random = new Random(Number(process.env["CELL_SEED"] ?? 1));
  await using stage = await HomeStage.start({ rttMs: 30 });
  const vps = stage.node("vps");
  const log = join(shareFolder(vps), "runs");
  await untilNodeSpecsKnown(stage.cluster.nodes);
  if (hasStore) await vps.ok(["deploy", "consensus", "--instances", "3"]);
  await vps.deploy("clock", tickSource("* * * * *", log, "await Bun.sleep(3000);"), ["--keep", "2"]);
  for (let round = 0; round < ROUNDS; round++) {
    const dueMs = Math.ceil(Date.now() / MINUTE) * MINUTE;
    await Bun.sleep(dueMs - 3 * SECOND - Date.now());
    const moves = chooseRound(random, [5 * SECOND, 15 * SECOND]);
    const playing = moves.map((move) => play(stage, move));
    await Promise.allSettled(playing);
    await Promise.all(playing);
    const title = `${hasStore ? "with" : "without"} the store, ${describeRound(moves)}`;
    const run = await until(
      () => loggedRuns(log).find(({ scheduledAt }) => scheduledAt === dueMs),
      `the run: ${title}`,
      2 * MINUTE,
    );
    console.log(`${title}: ${run.startedAt - dueMs} ms late`);
  }
  await until(
    async () => /waiting 0 +dead 0 +running 0/.test((await vps.ok(["events"])).stdout),
    "no event to wait",
    MINUTE,
  );
  const runs = loggedRuns(log);
  const times = [...new Set(runs.map(({ scheduledAt }) => scheduledAt))].sort();
  console.log(`${runs.length} runs of ${times.length} occurrences`);
  expect(times).toEqual(times.map((_, index) => times[0]! + index * MINUTE));
  expect(new Set(runs.map(({ id }) => id)).size).toBe(times.length);
  expect(runs.filter(({ startedAt, scheduledAt }) => startedAt < scheduledAt)).toEqual([]);
  if (!hasStore) return;
  expect(runs).toHaveLength(times.length);
  expect(runs.filter(({ startedAt }, index) => startedAt < (runs[index - 1]?.endedAt ?? 0))).toEqual([]);
}

const stormTest = test.concurrent.skipIf(!IS_SOAK || whyNoHomeStage() !== undefined);
const LIMIT_MS = (3 + 2 * ROUNDS) * MINUTE;
stormTest("with the store, every minute of a storm has one run", () => playStorm(true), LIMIT_MS);
stormTest("without the store, every minute has a run, and repeats share an id", () => playStorm(false), LIMIT_MS);
