import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { DAY, tolerating } from "../../base/mod.ts";
import {
  eachInHome,
  forEachFixedSeed,
  mutateJson,
  mutateText,
  seedCount,
  SOAK_LIMIT_MS,
} from "../../base/testing/mod.ts";
import { expiredStates, listedStates, stateName } from "./place/mod.ts";
import { readSettings, settingsFile, type WriterSettings, writeSettings } from "./settings_file.ts";

const SEEDS = seedCount(300, 20_000, 200_000);
const SETTINGS: WriterSettings = {
  place: "s3://bucket/cell",
  variables: { S3_REGION: "eu" },
  keys: { publicKey: "public", secret: "secret" },
  generation: "generations/1-0123abcd-0123abcd",
};

eachInHome(() => mkdirSync(dirname(settingsFile()), { recursive: true }));

test("an odd name in a place is no state, or one that reads back, and the newest state never expires", async () => {
  const names = [1, 2, 3].map((sequence) =>
    stateName({ generation: 1, sequence, timeMs: sequence * 20 * DAY, releases: "0123abcd" })
  );
  await forEachFixedSeed(SEEDS, (random) => {
    const states = listedStates([...names, mutateText(random.pick(names), random, [..."019-/\n", "1e9"])]);
    expect(states.map(({ name }) => name)).toEqual(expect.arrayContaining(names));
    for (const state of states) {
      expect(listedStates([stateName(state)])).toEqual([{ ...state, name: stateName(state) }]);
    }
    const ages = Object.fromEntries(states.map(({ name }) => [name, 100 * DAY]));
    expect(expiredStates(states, ages)).not.toContain(states.at(-1));
  });
}, SOAK_LIMIT_MS);

test("odd settings of the writer are reported as damaged, or are whole", async () => {
  writeSettings(SETTINGS);
  expect(readSettings()).toEqual(SETTINGS);
  await forEachFixedSeed(SEEDS, (random) => {
    writeFileSync(settingsFile(), mutateJson({ format: 1, ...SETTINGS }, random));
    const settings = tolerating(["DATA_LOSS"], () => readSettings() ?? expect.unreachable("the backup would end"));
    if (settings === undefined) return;
    const { place, generation, keys, variables } = settings;
    for (const text of [place, generation, keys.publicKey, keys.secret, ...Object.values(variables)]) {
      expect(text).toBeString();
    }
  });
}, SOAK_LIMIT_MS);
