import { dirname } from "node:path";
import type { Finished, Machine } from "../../harness/mod.ts";

/** Its greed has a ceiling, so that a limit which fails cannot hurt the machine of the test. */
const GREEDY = `
const kept: unknown[] = [];
const shell = (script: string) => Bun.spawn(["/bin/sh", "-c", script], { stdio: ["ignore", "ignore", "ignore"] });

export function ping(): string {
  return "pong";
}
export function take(mebibytes: number): number {
  for (let i = 0; i < Math.min(mebibytes, 400); i++) kept.push(new Uint8Array(2 ** 20).fill(1));
  return kept.length;
}
/** Each child holds 20 MB in a variable. */
export function takeInChildren(count: number): void {
  for (let i = 0; i < Math.min(count, 16); i++) shell("x=$(yes | head -c 20000000); sleep 120; echo $x");
}
export function fork(count: number): string {
  try {
    for (let i = 0; i < Math.min(count, 100); i++) shell("exec sleep 120");
    return "started";
  } catch (error) {
    return (error as { code: string }).code;
  }
}
/** They leave session and parent, and forget their variables. */
export async function forkDaemons(count: number): Promise<void> {
  for (let i = 0; i < Math.min(count, 100); i++) await shell("env -i setsid sleep 120 &").exited;
}
export function spin(cpuMs: number): void {
  const before = process.cpuUsage();
  for (let used = 0; used < cpuMs * 1000;) {
    const { user, system } = process.cpuUsage(before);
    used = user + system;
  }
}
`;

/** Deploys a service with these lines in its `[cell.capsid]`. */
export function deployWith(machine: Machine, name: string, capsid: string, source = GREEDY): Promise<Finished> {
  machine.write(`${name}/cell.toml`, `[cell.capsid]\n${capsid}\n`);
  const file = machine.write(`${name}/${name}.ts`, source);
  return machine.cell(["deploy", file], { cwd: dirname(file) });
}
