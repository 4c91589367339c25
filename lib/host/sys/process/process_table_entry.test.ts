import { expect, test } from "bun:test";
import { processEntry } from "../mod.ts";

test.skipIf(process.platform !== "linux")("a process's entry is read whatever its name is", async () => {
  const script = 'printf "a) b (c" > /proc/$$/comm; echo named; read line';
  await using child = Bun.spawn(["sh", "-c", script], { stdin: "pipe" });
  await child.stdout.getReader().read();
  expect(await Bun.file(`/proc/${child.pid}/comm`).text()).toBe("a) b (c\n");
  expect(processEntry(child.pid)).toMatchObject({ name: "a) b (c", parent: process.pid, isZombie: false });
  expect(processEntry(2 ** 30)).toBeUndefined();
});
