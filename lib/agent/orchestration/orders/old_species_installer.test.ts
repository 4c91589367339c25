import { expect, test } from "bun:test";
import { SAMPLE_CODE } from "../../../fleet/core/testing/sample_records.ts";
import type { StoredRelease } from "../../../state/mod.ts";
import { obtainOldSpecies } from "./old_species_installer.ts";

const release = SAMPLE_CODE.releases[0]!;
const old = { ...release, id: "old", number: 1, species: "a" };
const ORDER = { release, beside: [old], where: [] };
const UNREACHABLE = {
  withVariablesOf: () => Promise.resolve("new secrets"),
  obtain: () => Promise.reject(new Error("no node has it")),
};

test("an old species that cannot be fetched is left out and named", async () => {
  const { olds, problems } = await obtainOldSpecies("s", ORDER, [], UNREACHABLE);
  expect(olds).toEqual([]);
  expect(problems).toEqual([expect.stringContaining("the old species a cannot be fetched")]);
});

test("an old species that runs here stays while its new variables cannot be fetched", async () => {
  const marks = { kept: { id: "old", number: 1 }, sealed: "old secrets" };
  const { olds } = await obtainOldSpecies("s", ORDER, [{ role: "active", marks } as StoredRelease], UNREACHABLE);
  expect(olds).toMatchObject([{ species: "a", marks }]);
});
