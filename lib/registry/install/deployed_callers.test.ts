import { expect, test } from "bun:test";
import { deployedCallers } from "./deployed_callers.ts";

test("a release beside a kept service's current one counts as a caller", async () => {
  const current = { service: "shop", imports: {}, species: {} };
  const old = { imports: { ledger: ["balance"] }, species: { ledger: "0123456789abcdef" } };
  const agent = {
    members: () => Promise.resolve([]),
    origins: () => Promise.resolve([]),
    serviceImports: () => Promise.resolve([{ ...current, beside: [old] }]),
  };
  expect(await deployedCallers(agent as never)).toEqual([current, { service: "shop", ...old }]);
});
