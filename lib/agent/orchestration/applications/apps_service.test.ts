import { expect, test } from "bun:test";
import { eachInHome } from "../../../base/testing/mod.ts";
import { initHome } from "../../../host/home/mod.ts";
import type { ServiceImports } from "../../../service/agent_api/mod.ts";
import { samplePackage } from "../../services/testing/sample_package.ts";
import { AppsService } from "./apps_service.ts";

eachInHome(() => initHome());

/**
 * The answer of a node that stores these packages of `shop`. `kept` is the current one, if the cluster has the service.
 */
function importsWith(stored: string[], kept?: string): Promise<ServiceImports[]> {
  const store = { services: () => [{ name: "shop", releases: stored.map((sha256) => ({ package: sha256 })) }] };
  const fleet = {
    informed: () => Promise.resolve({ view: { names: () => ["shop"] } }),
    current: (service: string) => kept && { service, package: kept },
  };
  const parts = { fleet, artifacts: { obtain: () => Promise.resolve() } };
  return new AppsService({ store } as never, { answer() {} } as never, parts as never).serviceImports();
}

test("a kept service has one row, since each row counts as a caller", async () => {
  const imports = { ledger: ["balance"] };
  const old = samplePackage({ remoteImports: imports });
  const current = samplePackage();
  const row = { service: "shop", imports: {}, species: {} };
  expect(await importsWith([old, current], current)).toEqual([{ ...row, beside: [{ imports, species: {} }] }]);
  expect(await importsWith([current], current)).toEqual([row]);
  expect(await importsWith([old, current])).toEqual([{ ...row, imports }, row]);
});
