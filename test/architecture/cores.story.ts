import { expect, test } from "bun:test";
import { ROOT } from "../../scripts/test_runner/checkout.ts";
import { SKIPPED_EXIT_CODE } from "../../scripts/test_runner/static_checks.ts";

const lacksDeno = Bun.spawnSync(["scripts/deno.sh", "--version"], { cwd: ROOT }).exitCode === SKIPPED_EXIT_CODE;

test.skipIf(lacksDeno)("the cores pass deno check", async () => {
  const { exitCode, stderr } = await Bun.$`scripts/check-cores.sh`.cwd(ROOT).quiet().nothrow();
  expect(exitCode, stderr.toString()).toBe(0);
});
