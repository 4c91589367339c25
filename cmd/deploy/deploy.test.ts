import { afterEach, expect, test } from "bun:test";
import { eachInHome } from "../../lib/base/testing/mod.ts";
import { command } from "./deploy.ts";

const BACKUP = '[cell.data]\nbackup = "/mnt/backup"';

const startFolder = process.cwd();
const startEnv = { ...process.env };
eachInHome((folder) => process.chdir(folder));
afterEach(() => {
  process.chdir(startFolder);
  for (const name of Object.keys(process.env)) if (!(name in startEnv)) delete process.env[name];
});

async function refusal(dbSettings: string, stages = ""): Promise<string> {
  await Bun.write("shop/cell.toml", `[app]\nname = "shop"\nprefix = true\n${stages}`);
  await Bun.write("shop/web/cell.toml", '[cell]\ncommand = ["true"]');
  await Bun.write("shop/db/cell.toml", `[cell]\ncommand = ["true"]\n${dbSettings}`);
  const deploy = command({ version: "", roles: [] });
  return await deploy.parseAsync(["shop", "--instances", "0"], { from: "user" }).then(() => "", String);
}

test("--instances 0 for an application is answered with the commands that restore its data", async () => {
  expect(await refusal("[cell.data]")).toEndWith("deploy its folder alone");
  expect((await refusal(BACKUP)).split("\n  ").slice(1)).toEqual([
    "cell deploy shop/db --instances 0",
    "cell data restore shop-db",
    "cell deploy shop",
  ]);
});

test("the commands that restore a stage leave production alone", async () => {
  process.env["CELL_STAGE"] = "qa";
  const text = await refusal(BACKUP, '[stage.qa.db.data]\nbackup = "/mnt/qa"');
  expect(text.match(/^ {2}cell .* --stage qa$/gm)).toHaveLength(3);
});
