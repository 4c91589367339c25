import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { lacksTools } from "../../../base/testing/mod.ts";
import { type Processor, seccompFilter } from "./seccomp.ts";

const OUTCOMES = new Map([[0x7fff0000, "pass"], [0x50001, "EPERM"], [0x50026, "ENOSYS"]]);
const CLONE_NEWUSER = 0x10000000;
/** The flags of `pthread_create`. */
const THREAD_FLAGS = 0x3d0f00;
const REFUSED =
  /^(u?mount2?|pivot_root|open_tree(_attr)?|move_mount|fs(open|config|mount|pick)|mount_setattr|ptrace|bpf|perf_event_open|keyctl|add_key|request_key|(f?init|delete)_module|kexec(_file)?_load|userfaultfd|io_uring_\w+)$/;

/** The kernel's own lists of calls, from Debian's linux-libc-dev. arm64 uses the generic one. */
const ABIS = [
  { name: "x64", processor: "x64", audit: 0xc000003e, header: "/usr/include/x86_64-linux-gnu/asm/unistd_64.h" },
  { name: "i386", processor: "x64", audit: 0x40000003, header: "/usr/include/x86_64-linux-gnu/asm/unistd_32.h" },
  { name: "arm64", processor: "arm64", audit: 0xc00000b7, header: "/usr/include/asm-generic/unistd.h" },
] as const;

/** Runs a filter as the kernel does. The emulator of arm64 has no seccomp. */
function outcome(filter: Uint8Array, audit: number, call: number, firstArgument = 0): string | undefined {
  const data = [call, audit, 0, 0, firstArgument];
  const view = new DataView(filter.buffer);
  for (let at = 0, word = 0;; at += 8) {
    const code = view.getUint16(at, true);
    const operand = view.getUint32(at + 4, true);
    if (code === 0x06) return OUTCOMES.get(operand);
    if (code === 0x20) word = data[operand / 4]!;
    else at += 8 * view.getUint8(at + ((code === 0x15 ? word === operand : (word & operand) !== 0) ? 2 : 3));
  }
}

for (const { name, processor, audit, header } of ABIS) {
  // Only x64 has the headers of x64.
  test.skipIf(process.platform !== "linux" || (processor === "x64" && process.arch !== "x64") || lacksTools(header))(
    `of all calls in the kernel's header for ${name}, only the listed ones are refused`,
    () => {
      const defined = readFileSync(header, "utf8").matchAll(/^#define __NR_(\w+)\s+(\d+)$/gm);
      const numbers = new Map(defined.map(([, call = "", number]) => [call, Number(number)]));
      numbers.delete("syscalls");
      expect(numbers.size).toBeGreaterThan(250);
      const filter = seccompFilter({ processor });
      for (const [call, number] of numbers) {
        const expected = REFUSED.test(call) ? "EPERM" : call === "clone3" ? "ENOSYS" : "pass";
        expect(outcome(filter, audit, number), call).toBe(expected);
      }
      for (const call of ["clone", "unshare"]) {
        expect(outcome(filter, audit, numbers.get(call)!, CLONE_NEWUSER | 17)).toBe("EPERM");
        expect(outcome(filter, audit, numbers.get(call)!, THREAD_FLAGS)).toBe("pass");
      }
      const prlimit = numbers.get("prlimit64")!;
      const sharing = seccompFilter({ processor, sharesPids: true });
      expect([
        outcome(filter, audit, prlimit, 1),
        outcome(sharing, audit, prlimit, 1),
        outcome(sharing, audit, prlimit),
      ])
        .toEqual(["pass", "EPERM", "pass"]);
    },
  );
}

test.each<[string, Processor, number, number, string]>([
  ["mount of a 32-bit program on arm64", "arm64", 0x40000028, 21, "EPERM"],
  ["write of a 32-bit program on arm64", "arm64", 0x40000028, 4, "pass"],
  ["mount by its x32 number", "x64", 0xc000003e, 0x40000000 | 165, "ENOSYS"],
  ["a call of another architecture", "x64", 0xc00000b7, 64, "ENOSYS"],
  ["a call that is newer than the filter", "x64", 0xc000003e, 600, "pass"],
])("the filter knows %s", (_, processor, audit, call, expected) => {
  expect(outcome(seccompFilter({ processor }), audit, call)).toBe(expected);
});
