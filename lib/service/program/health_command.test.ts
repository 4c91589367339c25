import { expect, test } from "bun:test";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { holdsWithin, MINUTE } from "../../base/mod.ts";
import { eachInFolder } from "../../base/testing/mod.ts";
import { HealthCommand } from "./health_command.ts";

let folder: string;
eachInFolder((path) => folder = path);

function commandOf(script: string, timeoutMs: number = MINUTE, patienceMs?: number): HealthCommand {
  const command = ["/bin/sh", "-c", script];
  const launch = { command, env: { PATH: process.env["PATH"]! }, files: [] };
  return new HealthCommand(
    { command, intervalMs: 1, timeoutMs, retries: 3, isAwaited: true },
    () => launch,
    patienceMs,
  );
}

test.each([
  ["exit 0", MINUTE, undefined],
  ["echo first; echo no database; exit 3", MINUTE, "[cell.health] /bin/sh exited with code 3: no database"],
  ["sleep 600", 50, "[cell.health] /bin/sh took more than 0.05 s"],
])("the check %s", async (script, timeoutMs, problem) => {
  expect(await commandOf(script, timeoutMs).duringStart(new AbortController().signal)).toBe(problem);
});

test("a ready program has a problem only after `retries` failures in a row, and until the next success", async () => {
  const runs = join(folder, "runs");
  const broken = join(folder, "broken");
  writeFileSync(broken, "");
  const health = commandOf(`printf x >>${runs}; test ! -e ${broken}`);
  const stopping = new AbortController();
  health.follow(stopping.signal);
  expect(await holdsWithin(MINUTE, () => health.problem !== undefined)).toBe(true);
  expect(readFileSync(runs).length).toBeGreaterThanOrEqual(3);
  rmSync(broken);
  expect(await holdsWithin(MINUTE, () => health.problem === undefined)).toBe(true);
  stopping.abort();
});

test("a start that is out of patience goes on with the problem", async () => {
  const health = commandOf("exit 1", MINUTE, 0);
  expect(await health.duringStart(new AbortController().signal)).toBeUndefined();
  expect(health.problem).toContain("exited with code 1");
});
