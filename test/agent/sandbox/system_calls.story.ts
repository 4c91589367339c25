import { afterAll, beforeAll, expect, test } from "bun:test";
import { NodeMachine } from "../harness/mod.ts";
import { deployWith } from "./greedy_service.ts";
import { lacksLevel, LEVELS } from "./skip_unsupported_levels.ts";

/** Numbers on x64 and arm64. Without a filter their invalid arguments give EINVAL, EFAULT, ESRCH or EOPNOTSUPP. */
const REFUSED = {
  mount: [165, 40],
  ptrace: [101, 117],
  bpf: [321, 280],
  perf_event_open: [298, 241],
  keyctl: [250, 219],
  userfaultfd: [323, 282],
  io_uring_setup: [425, 425],
  unshare: [272, 97],
};
const EPERM = 1;

const CALLER = `
const { dlopen, read } = require("bun:ffi");
const { readFileSync, writeFileSync } = require("node:fs");

export function errnos(numbers: number[]): number[] {
  const { syscall, __errno_location } = dlopen("libc.so.6", {
    syscall: { args: ["i64", "i64", "i64", "i64", "i64", "i64"], returns: "int" },
    __errno_location: { returns: "ptr" },
  }).symbols;
  const errno = __errno_location();
  return numbers.map((number) => syscall(number, -1, -1, -1, -1, -1) === -1 ? read.i32(errno, 0) : 0);
}
export function status(): string {
  return readFileSync("/proc/self/status", "utf8");
}
export async function ordinaryWork(): Promise<string> {
  writeFileSync(require("node:os").tmpdir() + "/note", "written");
  const thread = new Worker(URL.createObjectURL(new Blob(["postMessage('thread')"])));
  const said = await new Promise((resolve) => thread.onmessage = ({ data }) => resolve(data));
  return said + " " + Bun.spawnSync(["/bin/sh", "-c", "cat $TMPDIR/note | cat"]).stdout;
}
`;

let machine: NodeMachine;
beforeAll(async () => void (machine = await NodeMachine.up()));
afterAll(() => machine[Symbol.asyncDispose]());

for (const level of LEVELS) {
  test.concurrent.skipIf(lacksLevel(level))(
    `under ${level} the kernel refuses the listed calls, and passes the others`,
    async () => {
      expect(await deployWith(machine, level, `sandbox = "${level}"`, CALLER)).toMatchObject({ exit: 0 });
      const numbers = Object.values(REFUSED).map((both) => both[process.arch === "arm64" ? 1 : 0]);
      expect(await machine.call<number[]>(level, "errnos", JSON.stringify(numbers))).toEqual(numbers.map(() => EPERM));
      expect(await machine.call<string>(level, "ordinaryWork")).toBe("thread written");
      const status = await machine.call<string>(level, "status");
      expect(status).toMatch(/^CapPrm:\t0+\nCapEff:\t0+$[^]*^NoNewPrivs:\t1\nSeccomp:\t2$/m);
    },
  );
}
