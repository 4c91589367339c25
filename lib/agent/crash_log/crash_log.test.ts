import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TemporaryHome } from "../../host/logs/testing/temporary_home.ts";
import { errorIn, explainExit, readCrashLog, sinceLastAttempt } from "./crash_log.ts";

const FAILED = "failed to start: exited with code 1; it is started again in 0.2 s";

test("the lines of the last process are shown, not those of all that failed before it", () => {
  expect(sinceLastAttempt(["at x.ts:1:1", FAILED, "starting", "no database", "crash-looping, given up"]))
    .toEqual(["starting", "no database", "crash-looping, given up"]);
  expect(sinceLastAttempt(["starting", "no database", FAILED])).toEqual(["starting", "no database", FAILED]);
  expect(sinceLastAttempt([FAILED, FAILED])).toEqual([FAILED]);
  expect(sinceLastAttempt(["up", "ended: exited with code 0", "no port"])).toEqual(["no port"]);
  expect(sinceLastAttempt(["only this"])).toEqual(["only this"]);
  expect(sinceLastAttempt([])).toEqual([]);
});

test("the error that ended a process is the stated reason of its failed start, else the last that it printed", () => {
  const handled = "Error: Failed to start server. Is port 8080 in use?";
  const reason = ["web@1 did not start: Error: no database", "    at web.ts:3:7"];
  expect(errorIn("web@1", [handled, ...reason, "Error: no cache"])).toEqual([...reason, "Error: no cache"]);
  const printed = ["Error: no cable", ...Array<string>(30).fill("    at web.ts:3:7")];
  expect(errorIn("web@1", [handled, ...printed])).toEqual(printed);
  expect(errorIn("web@1", [handled, ...Array<string>(30).fill("answered a request")])).toEqual([]);
  expect(errorIn("web@1", ["no cable"])).toEqual([]);
});

test("a program's exit is explained by its own code and its last error", () => {
  using home = new TemporaryHome();
  const lines = ["KeyError: 'price'", "error: the program python3 exited with code 3"];
  mkdirSync(join(home.path, "logs"), { recursive: true });
  writeFileSync(home.log("web@1.log"), lines.map((text) => `2026-01-02T03:04:05.678Z e ${text}\n`).join(""));
  expect(explainExit("web@1", "exited with code 1", "exit-code")).toBe(
    "the program python3 exited with code 3: KeyError: 'price'",
  );
  expect(explainExit("web@1", "killed by SIGKILL", undefined)).toBe("killed by SIGKILL");
});

test("the stack frames within Node are left out", () => {
  using home = new TemporaryHome();
  const own = ["SyntaxError: Unexpected end of input", "    at load (/app/red.js:140:20)"];
  const ofNode = ["    at wrapSafe (node:internal/modules/cjs/loader:1464:18)", "    at node:internal/main/run:28:49"];
  const lines = [...own, ...ofNode].map((text) => `2026-01-02T03:04:05.678Z o ${text}\n`);
  mkdirSync(join(home.path, "logs"), { recursive: true });
  writeFileSync(join(home.path, "logs/flows@1.log"), lines.join(""));
  expect(readCrashLog("flows@1", 10)).toEqual(own);
});
