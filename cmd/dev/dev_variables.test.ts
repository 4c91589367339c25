import { expect, test } from "bun:test";
import { dirname } from "node:path";
import { serviceIdentity } from "../../lib/package/mod.ts";
import { TestHome } from "../../lib/service/testing/mod.ts";
import { devVariables } from "./dev_variables.ts";

test("a variable of .env that hides a template gets a warning", async () => {
  await using place = new TestHome();
  const settings = '[cell]\nuses = ["db"]\n[cell.env]\nURL = { template = "db://${DB_HOST}" }\nMODE = "a"';
  const folder = dirname(place.write("web/cell.toml", settings));
  place.write("web/.env", "URL=db://localhost\nMODE=b");
  expect(devVariables(folder, serviceIdentity(folder, undefined), [], []).warnings)
    .toEqual([expect.stringContaining("URL of .env hides the template")]);
});
