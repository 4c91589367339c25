/**
 * Counts the instructions of one call, by compiled function. The counts do not depend on what else the machine does.
 *
 *     bun bench/load/rpc_instruction_count.ts ["both sides, synchronously"]
 *
 * Runs a stage of `rpc_cost.ts` until its code is compiled, then steps through it as a debugger does. The runtime's own code
 * has no symbols: it counts for the function that has called it. Linux on x64 only.
 */
import { dlopen } from "bun:ffi";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assert } from "../../lib/base/mod.ts";

/** About six calls. */
const STEPS = 60_000;
const CALLS_MIN = 4;
/** At least so many instructions run exactly once in each call. One of them marks where calls begin. */
const ONCE_A_CALL_MIN = 1_000;
const SHOWN_INSTRUCTIONS_MIN = 20;

// From sys/ptrace.h, and the offset of `rip` in sys/user.h.
const PEEKUSER = 3;
const SINGLESTEP = 9;
const SEIZE = 0x4206;
const INTERRUPT = 0x4207;
const RIP_AT = 128;

/** A piece of machine code that the compiler has made. */
interface Compiled {
  readonly name: string;
  readonly start: number;
  readonly end: number;
}

/** The addresses of the next instructions of a process's main thread, which stays stopped. */
function step(pid: number): number[] {
  const { ptrace, waitpid } = dlopen("libc.so.6", {
    ptrace: { args: ["int", "int", "u64", "u64"], returns: "i64" },
    waitpid: { args: ["int", "ptr", "int"], returns: "int" },
  }).symbols;
  assert(Number(ptrace(SEIZE, pid, 0, 0)) === 0, "this machine allows ptrace");
  return Array.from({ length: STEPS }, (_, index) => {
    ptrace(index === 0 ? INTERRUPT : SINGLESTEP, pid, 0, 0);
    waitpid(pid, null, 0);
    return Number(ptrace(PEEKUSER, pid, RIP_AT, 0));
  });
}

/** Reads the "code load" records of a file in perf's jitdump format. The newest code comes first. */
function readCompiled(dump: Buffer): Compiled[] {
  const compiled: Compiled[] = [];
  for (let at = dump.readUInt32LE(8); at + 56 < dump.length; at += dump.readUInt32LE(at + 4)) {
    if (dump.readUInt32LE(at) !== 0) continue;
    const start = Number(dump.readBigUInt64LE(at + 32));
    const name = dump.toString("utf8", at + 56, dump.indexOf(0, at + 56)).replace(/^JSC-(FTL: )?/, "");
    compiled.push({ name, start, end: start + Number(dump.readBigUInt64LE(at + 40)) });
  }
  return compiled.reverse();
}

/** The instructions of the shortest call. The others were timed, or met the compiler or the collector. */
function oneCall(addresses: readonly number[]): number[] {
  const runs = Map.groupBy(addresses.keys(), (index) => addresses[index]);
  const alike = Map.groupBy(runs.values(), ({ length }) => length);
  const [marks = []] = [...alike].sort(([a], [b]) => a - b)
    .find(([times, instructions]) => times >= CALLS_MIN && instructions.length >= ONCE_A_CALL_MIN)?.[1] ?? [];
  assert(marks.length > 0, "the steps cover several calls");
  const calls = marks.slice(1).map((end, index) => addresses.slice(marks[index], end));
  return calls.sort((a, b) => a.length - b.length)[0]!;
}

function printCounts(addresses: readonly number[], compiled: readonly Compiled[]): void {
  const counts = new Map<string, number>();
  let caller = "";
  for (const address of addresses) {
    const owner = compiled.find(({ start, end }) => start <= address && address < end);
    caller = owner?.name ?? caller;
    const name = owner?.name ?? `the runtime, for ${caller}`;
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  for (const [name, count] of [["all", addresses.length] as const, ...[...counts].sort(([, a], [, b]) => b - a)]) {
    if (count >= SHOWN_INSTRUCTIONS_MIN) console.log(`${String(count).padStart(6)}  ${name}`);
  }
}

const [stage = "both sides, one call after the other"] = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), "cell-steps-"));
const child = Bun.spawn([process.execPath, join(import.meta.dir, "rpc_cost.ts"), stage, "stepped"], {
  env: { ...process.env, BUN_JSC_useConcurrentJIT: "0", BUN_JSC_useJITDump: "1", BUN_JSC_jitDumpDirectory: folder },
  stderr: "inherit",
});
try {
  const { done } = await child.stdout.getReader().read();
  // A child that ends at once has said why on stderr.
  if (done) process.exitCode = await child.exited;
  else printCounts(oneCall(step(child.pid)), readCompiled(readFileSync(join(folder, readdirSync(folder)[0]!))));
} finally {
  child.kill("SIGKILL");
  rmSync(folder, { recursive: true });
}
