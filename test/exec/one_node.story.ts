/** `before_release` and `cell exec` for services of one node. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PtyCommand } from "../../cmd/testing/pty_command.ts";
import { processEntry, textIfReadable } from "../../lib/host/sys/mod.ts";
import { COMMAND, CommandMachine, processesOf, until } from "../harness/mod.ts";

const story = test.skipIf(process.platform !== "linux");
let machine: CommandMachine;

beforeAll(async () => {
  machine = new CommandMachine();
  await ok("up");
  machine.write(
    "app/server.ts",
    `const seen = await Bun.file("runs").text();\nexport const runs = (): string => seen;`,
  );
  machine.write("app/cell.toml", `[cell]\nbefore_release = ["./migrate.ts"]\n`);
  machine.write("app/migrate.ts", `import { step } from "../step.ts";\nif (import.meta.main) await step();`);
});
afterAll(() => machine?.[Symbol.asyncDispose]());

async function ok(...args: string[]): Promise<string> {
  const { exit, stdout, stderr } = await machine.cell(args);
  if (exit !== 0) throw new Error(stderr);
  return stdout.trim();
}

function writeStep(name: string, then = ""): void {
  const body = `fs.appendFileSync("runs", "${name}"); ${then}`;
  machine.write("step.ts", `import fs from "node:fs";\nexport async function step() { ${body} }`);
}

const pathOf = (name: string): string => join(machine.home, "data", name);
const runs = (): string => readFileSync(pathOf("app/runs"), "utf8");
const deploy = (...args: string[]): Promise<string> => ok("deploy", ...args, "--observe", "0s");
const shell = (script: string) =>
  Bun.spawn([...COMMAND, "exec", "app", "--", "sh", "-c", script], {
    env: machine.environment(),
    stdio: ["pipe", "pipe", "pipe"],
  });

story("a first release waits for its before_release, which runs again only on a command", async () => {
  writeStep("a", `if (!process.env.KEY) throw new Error("no " + "key");`);
  await expect(ok("deploy", "app", "--instances", "2")).rejects.toThrow(/before_release has failed.*no key/s);
  await expect(ok("call", "app", "runs")).rejects.toThrow("before_release has failed");
  expect((await machine.cell(["secret", "set", "app", "KEY"], { stdin: "hush" })).exit).toBe(0);
  expect(await ok("call", "app", "runs")).toContain("aa");
  await ok("restart", "app");
  expect(runs()).toBe("aa");
});

story("a failure stops the release, and the old one serves on", async () => {
  writeStep("b", `console.log("no such column"); process.exit(3);`);
  await expect(deploy("app")).rejects.toThrow(/exited with code 3.*no such column/s);
  expect(await ok("call", "app", "runs")).not.toContain("b");
  expect(await ok("logs", "app")).toContain("no such column");
});

story("exec passes its arguments as they are", async () => {
  expect(await ok("exec", "app", "--", "echo", "{data}")).toBe("{data}");
});

story("a run that a restart of the agent interrupts begins again, and a rollback runs nothing", async () => {
  writeStep("c", `while (!fs.existsSync("go")) await Bun.sleep(20); fs.appendFileSync("runs", "!");`);
  await deploy("app", "--detach");
  await until(() => runs() === "aabc", "the run");
  await ok("restart", "nucleus");
  await until(() => runs() === "aabcc", "the second run");
  writeFileSync(pathOf("app/go"), "");
  await deploy("app");
  await ok("rollback", "app");
  expect(runs()).toBe("aabcc!");
});

story("a release that fails after a restart of the agent still warns of its before_release", async () => {
  machine.write("late/late.ts", "export function ping(): void {}");
  await deploy("late");
  machine.write("late/cell.toml", '[cell]\nbefore_release = ["true"]');
  machine.write(
    "late/late.ts",
    `import * as fs from "node:fs";
export function ping(): void {}
if (process.env.IS_BROKEN) {
  fs.writeFileSync("began", "");
  while (!fs.existsSync("fail")) await Bun.sleep(20);
  throw new Error("broken");
}`,
  );
  await deploy("late", "--detach", "--env", "IS_BROKEN=1");
  await until(() => existsSync(pathOf("late/began")), "the new instance");
  await ok("restart", "nucleus");
  writeFileSync(pathOf("late/fail"), "");
  await until(async () => (await ok("logs", "nucleus")).includes("late: The data may have changed"), "the warning");
});

story("a program's command sees the new files in its sandbox, and is ended at its timeout", async () => {
  const config = (more: string): string =>
    `[cell]\ncommand = ["sleep", "9999"]\nbefore_release = ["sh", "migrate.sh"]\n${more}\n[cell.capsid]\n`;
  machine.write("tool/cell.toml", config(""));
  // The old instance looks at the links once a second.
  machine.write("tool/migrate.sh", "test -e runs && sleep 1.2; cat version >> runs");
  for (const version of ["1", "2"]) {
    machine.write("tool/version", version);
    await deploy("tool");
  }
  expect(await ok("exec", "tool", "--", "cat", "runs")).toBe("12");
  machine.write("tool/cell.toml", config(`before_release_timeout = "1s"`));
  machine.write("tool/migrate.sh", "sleep 9999");
  machine.write("tool/version", "3");
  await expect(deploy("tool")).rejects.toThrow("before_release_timeout");
  await until(() => textIfReadable(pathOf("tool/version")) === "2", "the old files");
});

story("a command of a stopped service passes bytes, secrets and its exit code", async () => {
  await ok("stop", "app");
  const bytes = randomBytes(8_000_000);
  const child = shell("cat /dev/stdin; echo $KEY > /dev/stderr; exit 7");
  void child.stdin.write(bytes);
  void child.stdin.end();
  expect(bytes.equals(await new Response(child.stdout).bytes())).toBe(true);
  expect([await new Response(child.stderr).text(), await child.exited]).toEqual(["hush\n", 7]);
  expect((await machine.cell(["exec", "app", "--", "no-such-program"])).exit).toBe(127);
});

story("the agent logs a command without its arguments", async () => {
  await ok("exec", "app", "--", "echo", "my-password");
  await until(async () => (await ok("logs", "nucleus")).includes("exec of echo"), "the line");
  expect(await ok("logs", "nucleus")).not.toContain("my-password");
});

story("a command has the sandbox of its service, and so may not exec", async () => {
  const isConfined = await ok("exec", "app", "--", "sh", "-c", "echo $CELL_SANDBOX") !== "";
  const { stderr } = await machine.cell(["exec", "app", "--", ...COMMAND, "call", "nucleus", "controlExec", "x", "{}"]);
  expect(stderr.includes("runs in a sandbox")).toBe(isConfined);
});

story("signals pass, and all processes end with the caller", async () => {
  const trapping = shell("trap 'exit 9' USR2; echo ready; while :; do sleep 1 & wait; done");
  await trapping.stdout.getReader().read();
  trapping.kill("SIGUSR2");
  expect(await trapping.exited).toBe(9);
  const left = shell("setsid sleep 9999 & wait");
  // The shell would name the pid that the daemon has in its sandbox.
  const isDaemon = (pid: number): boolean => textIfReadable(`/proc/${pid}/cmdline`) === "sleep\x009999\x00";
  const pid = await until(() => processesOf(machine.home).find(isDaemon), "the daemon");
  left.kill("SIGKILL");
  await until(() => processEntry(pid)?.isZombie ?? true, "its end");
});

story("a terminal passes keys, escape sequences, its size and Ctrl-C", async () => {
  const script = `stty size; read a; until [ "$(stty size)" = "30 90" ]; do sleep 0.1; done; echo "\x1b[1m$a"; read a`;
  await using terminal = new PtyCommand(machine, ["exec", "app", "--", "sh", "-c", script]);
  await terminal.shows("20 100");
  terminal.resize(90, 30);
  terminal.press("hi\r");
  await terminal.shows("\x1b[1mhi");
  terminal.press("\x03");
  expect([await terminal.exited(), terminal.isRaw]).toEqual([130, false]);
});
