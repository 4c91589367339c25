import { expect, test } from "bun:test";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Running } from "./running_process.ts";

test("what processes print is there although the runner waits for promises as it comes", async () => {
  const folder = mkdtempSync(join(tmpdir(), "cell-running-"));
  const env = { PATH: process.env["PATH"] ?? "" };
  const command = (name: string) => ["sh", "-c", `until [ -e go ]; do sleep 0.01; done; echo said; touch ${name}`];
  const names = ["a", "b", "c", "d"];
  const running = names.map((name) => new Running(command(name), { cwd: folder, env }));
  const child = Bun.spawn(command("e"), { cwd: folder, env, stdout: "pipe" });
  const heard = (async () => {
    for await (const _ of child.stdout) await expect(Bun.sleep(1)).resolves.toBeUndefined();
  })();
  // Waits for events from now on.
  await new Promise((resolve) => setImmediate(resolve));
  writeFileSync(join(folder, "go"), "");
  // All have printed before the event loop hears of any.
  while (![...names, "e"].every((name) => existsSync(join(folder, name)))) Bun.sleepSync(1);
  for (const one of running) {
    await one.until(() => one.stdout === "said\n", "it to print", 5_000);
    expect(await one.exited()).toBe(0);
  }
  await heard;
  rmSync(folder, { recursive: true });
});
