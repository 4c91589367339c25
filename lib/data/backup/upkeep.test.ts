import { expect, test } from "bun:test";
import { DAY, HOUR, MINUTE } from "../../base/mod.ts";
import { forEachFixedSeed } from "../../base/testing/mod.ts";
import { PROOF_MS, proofTurns } from "./proof_schedule.ts";
import { away, eachWithBackup } from "./testing/backup_stage.ts";
import { Upkeep } from "./upkeep.ts";

const stage = eachWithBackup();
const namesOf = (length: number): string[] => Array.from({ length }, (_, index) => `pieces/${index}`);

function started(): Upkeep {
  const history = (): Promise<string[]> => Promise.resolve(["state"]);
  return new Upkeep({ repository: stage.repository, signal: new AbortController().signal, history, warn() {} });
}

test("in any week each object has one turn, and no hour has many", () =>
  forEachFixedSeed(5, (random) => {
    const names = namesOf(2000);
    const read: string[] = [];
    const startMs = random.integer(0, 20 * DAY);
    for (let fromMs = startMs; fromMs < startMs + PROOF_MS; fromMs += HOUR) {
      const turns = proofTurns(names, fromMs, fromMs + HOUR);
      expect(turns.length).toBeLessThan(names.length / 50);
      read.push(...turns.map(({ name }) => name));
    }
    expect(read.sort()).toEqual(names.sort());
  }));

test("the proof and the ages go on over restarts, each with another wrong clock", async () => {
  const names = namesOf(30);
  for (const name of names) await stage.repository.write(name, new Uint8Array(1));
  for (let hour = 0; hour < PROOF_MS / HOUR; hour++) {
    stage.wall.nowMs = (hour * 7919 % 30_000) * DAY;
    const upkeep = started();
    for (const stepMs of [0, MINUTE, 59 * MINUTE]) await (stage.pass(stepMs), upkeep.step(names));
  }
  expect(stage.storage.downloads.filter((name) => name.startsWith("pieces")).sort()).toEqual(names.sort());
  expect(await started().ages()).toEqual({ state: PROOF_MS - MINUTE });
  expect(stage.storage.names("clock")).toHaveLength(1);
});

test("states age on a full place, and anew after the note was damaged", async () => {
  const upkeep = started();
  for (const stepMs of [0, HOUR, HOUR]) await (stage.pass(stepMs), upkeep.step([]));
  stage.storage.beforePut = away;
  await (stage.pass(HOUR), upkeep.step([]));
  expect([await upkeep.ages(), await started().ages()]).toEqual([{ state: 2 * HOUR }, { state: HOUR }]);
  stage.storage.objects.get(stage.storage.names("clock")[0]!)!.bytes[30]! ^= 1;
  expect(await started().ages()).toEqual({ state: 0 });
});
