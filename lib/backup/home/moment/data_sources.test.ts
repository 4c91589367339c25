import { expect, test } from "bun:test";
import { join } from "node:path";
import { eachInHome } from "../../../base/testing/mod.ts";
import { claimInstance, copiesFolder, home } from "../../../host/home/mod.ts";
import { DataSources } from "./data_sources.ts";

let file: string;

eachInHome((folder) => file = join(folder, "backup"));

test("an owner that has put off syncs counts as torn only if its service no longer runs", async () => {
  await Bun.write(join(home(), "data/busy/rows.db"), "");
  await Bun.write(join(copiesFolder(), "busy/state.json"), JSON.stringify({ role: "owner", mayBeTorn: true }));
  await using sources = new DataSources(file);
  const kind = async (): Promise<string> => (await sources.find([])).get("busy")!.kind;
  const claim = await claimInstance("busy", 1, { species: "0123456789abcdef", release: 1 });
  const whileRunning = await kind().finally(() => claim.release());
  expect([whileRunning, await kind()]).toEqual(["live", "partial"]);
});
