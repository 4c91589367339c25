import type { Machine } from "../../harness/mod.ts";

/** A service that does what it is told. */
const TENANT = `
import { readFileSync } from "node:fs";
import { connect } from "cell";
export const pid = (): number => process.pid;
export const read = (path: string): string => readFileSync(path, "utf8");
export const signalSelf = (name: string): boolean => process.kill(process.pid, name);
export async function sh(lines: string): Promise<string> {
  const child = Bun.spawn(["/bin/sh", "-c", "exec 2>&1; " + lines], { stdout: "pipe" });
  return (await child.stdout.text()).trim();
}
/** Answers when the file "go" is there. */
export async function wait(): Promise<string> {
  await Bun.write("waiting", "");
  while (!await Bun.file("go").exists()) await Bun.sleep(10);
  return "done";
}
export function flood(lines: number): void {
  for (let line = 1; line <= lines; line++) console.log(line, "x".repeat(1000));
}
export async function get(url: string): Promise<string> {
  return await (await fetch(url)).text();
}
export async function pidOf(service: string): Promise<number> {
  return await (await connect(service)).call("pid", []) as number;
}
`;

/** Writes a tenant with these lines below `[cell.capsid]`, or without the table. Returns the arguments that deploy it. */
export function tenant(machine: Machine, name: string, capsid?: readonly string[]): string[] {
  if (capsid !== undefined) machine.write(`${name}/cell.toml`, ["[cell.capsid]", ...capsid, ""].join("\n"));
  return ["deploy", machine.write(`${name}/${name}.ts`, TENANT)];
}
