import { openSync } from "node:fs";
import { orElse } from "../../../base/mod.ts";
import { libc } from "../ffi/libc.ts";
import { ownedFile } from "../files/owned_file.ts";
import { folderEntries } from "./folder_entries.ts";

/** In /proc, the position of a process is its pid plus this number (`TGID_OFFSET` in Linux). */
const PID_POSITION = 258;
const SEEK_SET = 0;

/** Lists the processes from `firstPid` on, at no cost for the others. Undefined if /proc cannot be listed. */
export function pidsFrom(firstPid: number): number[] | undefined {
  return orElse(() => {
    using folder = ownedFile(openSync("/proc", "r"));
    libc().lseek(folder.fd, PID_POSITION + firstPid, SEEK_SET);
    return Array.from(folderEntries(folder.fd), ({ name }) => Number(name)).filter((pid) => pid >= firstPid);
  }, undefined);
}
