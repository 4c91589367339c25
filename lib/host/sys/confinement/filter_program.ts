/** Classic BPF (linux/filter.h), as far as seccomp filters need it. */

/** The codes of instructions. */
export const BPF = { LOAD: 0x20, SUBTRACT: 0x14, IF_EQUAL: 0x15, IF_ANY_BIT: 0x45, RETURN: 0x06 } as const;
/** The offsets in `struct seccomp_data`. Each argument has 8 bytes. */
export const CALL_DATA = { NUMBER_AT: 0, ARCHITECTURE_AT: 4, CALLER_AT: 8, FIRST_ARGUMENT_AT: 16 } as const;
/** The results of a filter. */
export const VERDICT = {
  ALLOW: 0x7fff0000,
  NOTIFY: 0x7fc00000,
  SKIP: 0x00050000,
  EPERM: 0x00050001,
  EACCES: 0x0005000d,
  ENOSYS: 0x00050026,
  EOPNOTSUPP: 0x0005005f,
} as const;
/** `AUDIT_ARCH_*` of linux/audit.h for x64, arm64, i386 and arm. */
export const ARCHITECTURES = [0xc000003e, 0xc00000b7, 0x40000003, 0x40000028] as const;
/**
 * The bit that marks a system call number of the x32 ABI, which seccomp reports as x64. No distribution ships x32
 * programs.
 */
export const X32_CALLS = 0x40000000;
/** The size of an encoded instruction. */
export const INSTRUCTION_BYTES = 8;

/** `struct sock_filter`; a condition that does not hold skips `skipped` instructions. */
export type Instruction = readonly [code: number, operand: number, skipped?: number];

/** Runs `block`, which must end by returning, if the loaded word meets a condition. */
export function when(condition: number, operand: number, block: readonly Instruction[]): Instruction[] {
  return [[condition, operand, block.length], ...block];
}

/** Encodes a program for the kernel. */
export function assemble(program: readonly Instruction[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(program.length * INSTRUCTION_BYTES));
  for (const [index, [code, operand, skipped = 0]] of program.entries()) {
    view.setUint16(index * INSTRUCTION_BYTES, code, true);
    view.setUint8(index * INSTRUCTION_BYTES + 3, skipped);
    view.setUint32(index * INSTRUCTION_BYTES + 4, operand, true);
  }
  return new Uint8Array(view.buffer);
}
