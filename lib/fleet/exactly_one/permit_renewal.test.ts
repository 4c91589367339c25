/** Renewals that write nothing. Locks belong to open files, so one process can play the agent and the worker. */
import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { HOUR } from "../../base/mod.ts";
import { type Permit, PermitFile } from "../../host/home/mod.ts";
import { TemporaryHome } from "../../host/logs/testing/temporary_home.ts";
import { bootMs } from "../../host/sys/mod.ts";
import { WorkerPermitFile } from "./worker_permit_file.ts";

describe.if(process.platform === "linux")("a renewal", () => {
  let home: TemporaryHome;
  let agent: WorkerPermitFile;
  let worker: PermitFile;
  const permit = (untilMs: number, fence = 7): Permit => ({ lease: 3, fence, untilMs });
  const path = (): string => join(home.path, "run", "billing.permit");
  const bytes = (): string => readFileSync(path()).toHex();

  function renew(untilMs: number): void {
    worker.acknowledge(worker.read()!.untilMs);
    agent.write(permit(untilMs));
    expect(worker.read()).toEqual(permit(untilMs));
  }

  beforeEach(() => {
    home = new TemporaryHome();
    agent = new WorkerPermitFile("billing");
    agent.write(permit(1000));
    worker = PermitFile.open("billing")!;
    worker.tryLock();
  });

  afterEach(() => {
    agent.close();
    worker.close();
    home[Symbol.dispose]();
  });

  test("changes the file only when the agent persists it", () => {
    const before = bytes();
    renew(2000);
    renew(2 ** 45);
    expect(bytes()).toBe(before);
    agent.persist();
    expect(bytes()).not.toBe(before);
    expect(worker.read()).toEqual(permit(2 ** 45));
  });

  test("is written for a worker that acknowledges nothing, as those of earlier versions do", () => {
    const before = bytes();
    agent.write(permit(2000));
    expect(bytes()).not.toBe(before);
  });

  test("stays valid for a starting worker while the next renewal is being written", () => {
    const before = readFileSync(path());
    renew(2000);
    worker.close();
    agent.write(permit(3000));
    // The new worker reads the bytes just before that write.
    writeFileSync(path(), before);
    worker = PermitFile.open("billing")!;
    expect(worker.read()).toEqual(permit(2000));
  });

  test.each([permit(0), permit(1500), permit(1500, 8), permit(3000, 8)])("does not outlast the permit %j", (next) => {
    renew(2000);
    agent.write(next);
    expect(worker.read()).toEqual(next);
  });

  test("outlasts a crash of the agent, and the next agent learns it from the worker", () => {
    renew(2000);
    worker.acknowledge(2000);
    agent.close();
    expect(worker.read()).toEqual(permit(2000));
    expect(agent.inherit()).toEqual(permit(2000));
  });

  test("cannot be made up by the worker", () => {
    worker.acknowledge(Math.floor(bootMs() + HOUR));
    agent.close();
    expect(agent.inherit()).toEqual(permit(1000));
  });

  test("does not bring a withdrawn permit back for the next agent", () => {
    renew(2000);
    agent.write(permit(0));
    agent.close();
    expect(agent.inherit()).toEqual(permit(0));
  });

  test("fails when the file was removed", () => {
    renew(2000);
    rmSync(path());
    expect(() => renew(3000)).toThrow("billing.permit was removed");
  });
});
