import { expect, test } from "bun:test";
import type { NodeMachine } from "../packages/mod.ts";
import { mixedMachinesWarning } from "./mixed_machines.ts";

const vps: NodeMachine = { nodes: ["vps"], platform: "linux-x64-glibc", glibc: "2.36", source: "node" };
const other = { ...vps, nodes: ["ann"] };

test("another C library matters only without an image", () => {
  const machines = [vps, { ...other, glibc: "2.27" }];
  expect(mixedMachinesWarning(machines, false)).toContain("(x64 with glibc 2.36 on vps; x64 with glibc 2.27 on ann)");
  expect(mixedMachinesWarning(machines, true)).toBeUndefined();
});

test("another processor matters with an image too", () => {
  expect(mixedMachinesWarning([vps, { ...other, platform: "linux-arm64-glibc" }], true))
    .toContain("(x64 on vps; arm64 on ann)");
});

test("equal machines get no warning, and a Mac is no candidate", () => {
  expect(mixedMachinesWarning([vps, other, { ...other, platform: "darwin-arm64" }], false)).toBeUndefined();
});
