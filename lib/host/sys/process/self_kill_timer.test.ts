import { expect, test } from "bun:test";
import { join } from "node:path";
import { bootMs } from "./self_kill_timer.ts";

/** Runs code with `bootMs` and `dieAt` in a process of its own. */
async function run(code: string): Promise<{ signal: unknown; stdout: string }> {
  const imports = `import { bootMs, dieAt } from ${JSON.stringify(join(import.meta.dir, "self_kill_timer.ts"))};`;
  await using child = Bun.spawn([process.execPath, "-e", `${imports} ${code}`]);
  const [stdout] = await Promise.all([child.stdout.text(), child.exited]);
  return { signal: child.signalCode, stdout };
}

test("all processes read the same clock", async () => {
  const before = bootMs();
  const { stdout } = await run("console.log(bootMs())");
  expect(Number(stdout)).toBeWithin(before, bootMs());
});

test.each([
  ["is busy", "for (;;);"],
  ["is stopped", 'process.kill(process.pid, "SIGSTOP");'],
])("the kernel kills a process that %s", async (_, code) => {
  expect((await run(`dieAt(bootMs() + 200); ${code}`)).signal).toBe("SIGKILL");
});

test("a later call replaces the time, and a time that has passed kills at once", async () => {
  const code = "dieAt(bootMs() + 3_600_000); await Bun.sleep(20); console.log('alive'); dieAt(0); for (;;);";
  expect(await run(code)).toEqual({ signal: "SIGKILL", stdout: "alive\n" });
});
