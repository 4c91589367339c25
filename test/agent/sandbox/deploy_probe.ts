import { dirname } from "node:path";
import type { Machine } from "../../harness/mod.ts";
import { PROBE } from "./probe_service.ts";

/** Deploys the probe under `name`, with `toml` as its cell.toml. */
export async function deployProbe(machine: Machine, name: string, toml: string, args: string[] = []): Promise<void> {
  machine.write(`${name}/cell.toml`, toml);
  const file = machine.write(`${name}/${name}.ts`, PROBE);
  const { exit, stderr } = await machine.cell(["deploy", file, ...args], { cwd: dirname(file) });
  if (exit !== 0) throw new Error(`deploying ${name} exited with ${exit}:\n${stderr}`);
}

/** The message of the error that a call ends with, behind its code; "answered" and the result if there is none. */
export function outcome(call: Promise<unknown>): Promise<string> {
  return call.then(
    (result) => `answered ${JSON.stringify(result)}`,
    ({ code, message }: { code: string; message: string }) => `${code}: ${message}`,
  );
}
