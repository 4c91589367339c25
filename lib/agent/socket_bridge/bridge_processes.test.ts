import { expect, test } from "bun:test";
import { existsSync, writeFileSync } from "node:fs";
import { eachInHome, rejection } from "../../base/testing/mod.ts";
import { until } from "../../rpc/testing/test_service.ts";
import { BridgeProcesses, BRIDGES_MAX } from "./bridge_processes.ts";
import { bridgeSocket } from "./bridge_target.ts";

eachInHome(() => {});

/** Says that it listens, and waits as a bridge does. */
const WAITING = ["/bin/sh", "-c", "echo listening; read line", "bridge"];

function target(service: string, caller = "cell") {
  return { caller, service, species: undefined };
}

function kill(socket: string): void {
  process.kill(Number(/(\d+)\.sock$/.exec(socket)![1]), "SIGKILL");
}

test("each caller and service has one bridge, up to a limit, and one that died is replaced", async () => {
  const lines: string[] = [];
  const bridges = new BridgeProcesses(WAITING, (line) => lines.push(line));
  writeFileSync(bridgeSocket(1), "left by a crash");
  const targets = Array.from({ length: BRIDGES_MAX }, (_, index) => target("hello", `caller-${index}`));
  const sockets = await Promise.all(targets.map((one) => bridges.socketOf(one)));
  try {
    expect(existsSync(bridgeSocket(1))).toBe(false);
    expect(new Set(sockets).size).toBe(BRIDGES_MAX);
    expect(await bridges.socketOf(targets[0]!)).toBe(sockets[0]!);
    expect(await rejection(bridges.socketOf(target("other")))).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    const dead = sockets.pop()!;
    writeFileSync(dead, "");
    kill(dead);
    await until(() => lines.length === 1);
    expect([lines[0], existsSync(dead)]).toEqual([expect.stringContaining("it ended with SIGKILL"), false]);
    sockets.push(await bridges.socketOf(targets.at(-1)!));
  } finally {
    const logged = lines.length;
    sockets.forEach(kill);
    await until(() => lines.length === logged + sockets.length);
  }
});

test("a bridge that cannot start is reported with its own words", async () => {
  const failing = new BridgeProcesses(["/bin/sh", "-c", "echo no memory >&2; exit 1"], () => {});
  expect(await rejection(failing.socketOf(target("hello")))).toMatchObject({
    code: "FAILED_PRECONDITION",
    message: "reaching hello: the bridge to other nodes did not start: no memory",
  });
  const missing = new BridgeProcesses(["/nonexistent"], () => {});
  expect(await rejection(missing.socketOf(target("hello")))).toMatchObject({ code: "FAILED_PRECONDITION" });
});
