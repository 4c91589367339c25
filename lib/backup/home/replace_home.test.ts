import { expect, test } from "bun:test";
import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { home, initHome } from "../../host/home/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { recoverRestore, replaceHome, stageIn } from "./replace_home.ts";
import { fillHome, servicesOf } from "./testing/backup_home.ts";

const OLD = { deployed: ["old"], data: ["old"], node: "node-of-old" };
const NEW = { deployed: ["new"], data: ["new"], node: "node-of-new" };

test("a restore that ends after any of its steps leaves the old home or the new one", async () => {
  await using place = new TestHome();
  const [before, after] = ["old", "new"].map((name) => {
    process.env["CELL_HOME"] = join(place.folder, name);
    fillHome(name);
    return home();
  });
  process.env["CELL_HOME"] = join(place.folder, "home");
  const outcomes: string[] = [];
  for (let isComplete = false; !isComplete;) {
    rmSync(home(), { recursive: true, force: true });
    cpSync(before!, home(), { recursive: true });
    const folder = mkdtempSync(join(home(), ".restoring-"));
    const stage = stageIn(folder);
    for (const name of ["node.toml", "state.db", "packages", "data"]) {
      cpSync(join(after!, name), join(stage, name), { recursive: true });
    }
    const steps = replaceHome(folder);
    for (let count = 0; count <= outcomes.length && !isComplete; count++) isComplete = steps.next().done === true;
    if (isComplete) break;
    // A command that lays out the home comes before the agent.
    if (outcomes.length % 2 === 0) initHome();
    const { outcome } = recoverRestore()!;
    expect(servicesOf()).toEqual(outcome === "undone" ? OLD : NEW);
    expect(readdirSync(home()).filter((name) => name.includes("restoring"))).toEqual([]);
    expect(recoverRestore()).toBeUndefined();
    outcomes.push(outcome);
  }
  expect(servicesOf()).toEqual(NEW);
  expect(outcomes).toEqual([...outcomes].sort().reverse());
  expect(new Set(outcomes)).toEqual(new Set(["undone", "finished"]));
  expect(existsSync(join(home(), "restoring"))).toBe(false);
});
