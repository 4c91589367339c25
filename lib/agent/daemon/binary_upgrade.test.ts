import { afterEach, expect, test } from "bun:test";
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { claimName, nameOwners } from "../../host/home/mod.ts";
import type { AgentOptions } from "./agent_options.ts";
import { LOCK_VARIABLE } from "../../service/agent_client/mod.ts";
import { assertAtHome, checkBinary, executeAgain, takeClaim } from "./binary_upgrade.ts";
import { eachInHome } from "../../base/testing/mod.ts";

let folder: string;

eachInHome((path) => {
  folder = path;
  mkdirSync(join(folder, "home"), { mode: 0o700 });
});

afterEach(() => {
  delete process.env[LOCK_VARIABLE];
});

/** The options of an agent whose binary is a script of sh. */
function binary(text: string, mode = 0o755): AgentOptions {
  const path = join(folder, "cell");
  rmSync(path, { force: true });
  writeFileSync(path, text, { mode });
  return {
    version: "1",
    log: () => {},
    workerCommand: [],
    bridgeCommand: [],
    command: [path],
    versionCommand: [path, "--version"],
    roles: [],
    memoryBytes: Infinity,
  };
}

test("a binary that says its version is fit to be executed", async () => {
  expect(await checkBinary(binary("#!/bin/sh\necho cell 2.0.0"))).toBe("2.0.0");
});

const unfit: { [what: string]: [text: string, mode: number, complaint: string] } = {
  "is no program": ["nonsense", 0o755, ""],
  "may not be executed": ["#!/bin/sh\necho cell 2.0.0", 0o644, ""],
  "fails": ["#!/bin/sh\necho cell 2.0.0; exit 3", 0o755, "it ended with code 3"],
  "is another program": ["#!/bin/sh\necho GNU tar 1.35", 0o755, "GNU tar 1.35"],
  "says nothing": ["#!/bin/sh", 0o755, "it ended with code 0"],
};

for (const [what, [text, mode, complaint]] of Object.entries(unfit)) {
  test(`a binary that ${what} is refused with what it said, and the agent that runs goes on`, async () => {
    const refused = await checkBinary(binary(text, mode)).catch((error: unknown) => error as Error);
    expect(refused).toMatchObject({ code: "FAILED_PRECONDITION" });
    expect(String(refused)).toContain(complaint);
    expect(String(refused)).toContain("The running agent continues.");
  });
}

test("a binary that is gone is refused", async () => {
  const options = binary("");
  rmSync(join(folder, "cell"));
  await expect(checkBinary(options)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
});

test("an execution that fails leaves this program with its name", async () => {
  const claim = await claimName("nucleus");
  expect(() => executeAgain({ ...binary(""), command: ["/nonexistent/cell"] }, claim)).toThrow("ENOENT");
  expect(nameOwners()).toMatchObject([{ service: "nucleus", pid: process.pid }]);
  claim.release();
  expect(nameOwners()).toEqual([]);
});

test("the claim that was left open is taken up once, and nothing that is started sees it", async () => {
  expect(takeClaim()).toBeUndefined();
  const claim = await claimName("nucleus");
  process.env[LOCK_VARIABLE] = String(claim.lockFd);
  expect(takeClaim()).toMatchObject({ name: "nucleus", lockFd: claim.lockFd });
  expect(process.env[LOCK_VARIABLE]).toBeUndefined();
  expect(takeClaim()).toBeUndefined();
  for (const wrong of ["", "x", "-1", "99999", "0"]) {
    process.env[LOCK_VARIABLE] = wrong;
    expect(takeClaim(), wrong).toBeUndefined();
  }
  claim.release();
});

test("an agent whose home was moved is not executed anew, and one whose run/ was emptied has its lock back before", async () => {
  const home = join(folder, "home");
  const aside = join(folder, "aside");
  const claim = await claimName("nucleus");
  rmSync(join(home, "run"), { recursive: true });
  assertAtHome("executing", claim);
  expect(nameOwners()).toMatchObject([{ service: "nucleus", pid: process.pid }]);
  renameSync(home, aside);
  expect(() => assertAtHome("executing", claim)).toThrow(`executing: ${home} was removed or moved`);
  expect(existsSync(home)).toBe(false);
  renameSync(aside, home);
  claim.release();
});
