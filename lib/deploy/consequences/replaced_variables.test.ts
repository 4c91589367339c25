import { expect, test } from "bun:test";
import { replacedSecretWarnings, replacedVariableWarnings } from "./replaced_variables.ts";

const ENV = { PORT: "3000", HOST: "shop.example.com", PG_HOST: "db.example.com", COLOR: "red" };

test("a deploy names the variables that Cell replaces in a program", () => {
  expect(replacedVariableWarnings("web", { settings: { "cell.http": {} } }, ENV))
    .toEqual([expect.stringContaining("web does not get your HOST and PORT:")]);
  expect(replacedVariableWarnings("job", { settings: { "cell.uses": ["pg"] } }, ENV))
    .toEqual([expect.stringContaining("job does not get your PG_HOST:")]);
});

test("a service that chooses its own port keeps its variables", () => {
  expect(replacedVariableWarnings("web", {}, ENV)).toEqual([]);
});

test("a secret named HOST or PORT is warned of", () => {
  expect(replacedSecretWarnings(["PORT", "KEY"])).toEqual([expect.stringContaining("does not get your PORT")]);
  expect(replacedSecretWarnings(["KEY"])).toEqual([]);
});

test("an image without port variables gets its own PORT", () => {
  const settings = { "cell.image": "web", "cell.http": {} };
  const warnings = (more: object) =>
    replacedVariableWarnings("web", { settings: { ...settings, ...more } }, { PORT: "1" });
  expect([warnings({}).length, warnings({ "cell.port_variables": false }).length]).toEqual([1, 0]);
});
