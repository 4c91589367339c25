import { expect, test } from "bun:test";
import { join } from "node:path";

/** Asks in a process without a terminal. */
async function exitOf(guard: string, isConfirmed: boolean): Promise<number> {
  const code = `import { openingQuestion } from ${JSON.stringify(join(import.meta.dir, "confirm_opening.ts"))};
    await openingQuestion(${isConfirmed})("web", ["${guard}"]);`;
  return await Bun.spawn([process.execPath, "-e", code], { stdio: ["ignore", "ignore", "ignore"] }).exited;
}

test("a script needs --yes to take allow_from from a site, and none for a password, as released", async () => {
  expect(await Promise.all([exitOf("allow_from", false), exitOf("allow_from", true), exitOf("password", false)]))
    .toEqual([1, 0, 0]);
});
