import { readFileSync } from "node:fs";
import type { PlatformPart } from "./platform_parts.ts";

/** The length of the number that begins a native file. */
export const MAGIC_BYTES = 4;
const ELF = 0x7f454c46;
const MACH_O = 0xcffaedfe;
const MACH_O_UNIVERSAL = 0xcafebabe;
/** Processor names by the `e_machine` of an ELF header. */
const ELF_PROCESSORS: { [machine: number]: string } = { 3: "ia32", 40: "arm", 62: "x64", 183: "arm64" };
/** Processor names by the `cputype` of a Mach-O header. */
const MACH_O_PROCESSORS: { [type: number]: string } = { 0x01000007: "x64", 0x0100000c: "arm64" };
/**
 * The maximum number of parts of a universal binary. Java class files have the same magic number, with a version of 45
 * or more in this field.
 */
const UNIVERSAL_PARTS_MAX = 8;
const UNIVERSAL_PART_BYTES = 20;
/** The minimum size of a native binary, which also covers every header that is read. */
const PROGRAM_BYTES_MIN = 256;

/** The texts that tell what a native file needs. The last two are followed by a number. */
export const NATIVE_MARKS = {
  musl: ["libc.musl-", "ld-musl-", "\0libc.so\0"],
  glibc: "libc.so.6",
  glibcMinor: "\0GLIBC_2.",
  nodeAbi: "node_register_module_v",
} as const;

/**
 * Returns the platforms that a native program or library runs on, such as "linux-x64-glibc". Empty for any other file.
 */
export function platformsOf(content: Uint8Array): string[] {
  if (content.length < PROGRAM_BYTES_MIN) return [];
  const bytes = Buffer.from(content.buffer, content.byteOffset, content.length);
  const darwin = (type: number): string => `darwin-${MACH_O_PROCESSORS[type] ?? "other"}`;
  switch (bytes.readUInt32BE(0)) {
    case ELF: {
      const isMusl = NATIVE_MARKS.musl.some((mark) => bytes.includes(mark));
      const library = bytes.includes(NATIVE_MARKS.glibc) ? "-glibc" : isMusl ? "-musl" : "";
      return [`linux-${ELF_PROCESSORS[bytes.readUInt16LE(18)] ?? "other"}${library}`];
    }
    case MACH_O:
      return [darwin(bytes.readUInt32LE(4))];
    case MACH_O_UNIVERSAL: {
      const length = bytes.readUInt32BE(4);
      if (length > UNIVERSAL_PARTS_MAX) return [];
      return Array.from({ length }, (_, part) => darwin(bytes.readUInt32BE(8 + part * UNIVERSAL_PART_BYTES)));
    }
    default:
      return [];
  }
}

/** Whether a file that begins with these bytes, one character for each, may be a native program or library. */
export function hasNativeMagic(head: string): boolean {
  return head.length >= MAGIC_BYTES &&
    [ELF, MACH_O, MACH_O_UNIVERSAL].includes(Buffer.from(head, "latin1").readUInt32BE(0));
}

let isOwnMusl: boolean | undefined;

/** The platform of this process. */
export function ownPlatform(): string {
  if (process.platform !== "linux") return `${process.platform}-${process.arch}`;
  isOwnMusl ??= readFileSync("/proc/self/maps", "latin1").includes("/ld-musl-");
  return `linux-${process.arch}-${isOwnMusl ? "musl" : "glibc"}`;
}

/**
 * Whether a binary for one of `platforms` runs on `platform`. A binary that needs no C library runs with both glibc and
 * musl.
 */
export function runsOn(platform: string, platforms: readonly string[]): boolean {
  return platforms.some((other) => `${platform}-`.startsWith(`${other}-`));
}

/** Returns the part of a package that runs on this machine. */
export function ownPart(parts: readonly PlatformPart[]): PlatformPart | undefined {
  return parts.find(({ platform }) => runsOn(ownPlatform(), [platform]));
}
