import { expect, test } from "bun:test";
import { appendFileSync, writeSync } from "node:fs";
import { appendSystemLine, ChildOutput, LogFile, readLogs } from "./mod.ts";
import { TemporaryHome } from "./testing/temporary_home.ts";

const logged = async (): Promise<string[]> => (await readLogs("db")).map(({ stream, text }) => `${stream} ${text}`);

test("a child's line is logged when it has ended, and before what the process says after it", async () => {
  using _ = new TemporaryHome();
  const log = new LogFile("db@1");
  const output = new ChildOutput(log, "stdout");
  log.beforeLine = () => output.catchUp();
  writeSync(output.pipe.writeFd, "first\nworking ... ");
  log.line("system", "is up");
  writeSync(output.pipe.writeFd, "ok\nno end");
  output.flush();
  output.unref();
  expect(await logged()).toEqual(["stdout first", "system is up", "stdout working ... ok", "stdout no end"]);
});

test("a note of the agent stands alone behind an open line of native code", async () => {
  using home = new TemporaryHome();
  appendSystemLine("db@1", "first");
  appendFileSync(home.log("db@1.log"), "working ... ");
  appendSystemLine("db@1", "is up");
  expect(await logged()).toEqual(["system first", "native working ... ", "system is up"]);
});
