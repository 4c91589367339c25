import { expect, spyOn, test } from "bun:test";
import { join } from "node:path";
import { eachInHome } from "../../../base/testing/mod.ts";
import { claimInstance, copiesFolder, home } from "../../../host/home/mod.ts";
import * as agentClient from "../../../service/agent_client/mod.ts";
import { DataSources } from "./data_sources.ts";
import * as folderListing from "./folder_listing.ts";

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

test("each folder is measured once, however many services there are", async () => {
  const services = Array.from({ length: 10 }, (_, index) => `service${index}`);
  for (const service of services) await Bun.write(join(home(), "data", service, "file"), "");
  const agent = { dataStatus: () => Promise.resolve({ owned: null }), [Symbol.asyncDispose]: () => Promise.resolve() };
  using _agent = spyOn(agentClient, "connectToAgent").mockResolvedValue(agent as never);
  using listFolder = spyOn(folderListing, "listFolder");
  await using sources = new DataSources(file);
  await sources.find([]);
  expect(listFolder).toHaveBeenCalledTimes(services.length);
});
