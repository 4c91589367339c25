import { KIB } from "../../../base/mod.ts";
import { lastError } from "../ffi/errno.ts";
import { decodeName } from "./file_names.ts";
import { fileFunctions } from "./libc_bindings.ts";

const GETDENTS64 = process.arch === "arm64" ? 61 : 217;
/** The field offsets in `struct linux_dirent64`. */
const LENGTH_AT = 16;
const TYPE_AT = 18;
const NAME_AT = 19;
const DT_UNKNOWN = 0;
const DT_DIR = 4;

/** A name in a folder. */
export interface FolderEntry {
  readonly name: string;
  /** Whether the entry is a folder; undefined if the file system does not report types. */
  readonly isFolder: boolean | undefined;
}

/** Lists an open folder piece by piece. The runtime reads all names at once, which blocks for long in a large folder. */
export function* folderEntries(fd: number): Generator<FolderEntry, void, void> {
  const { syscall, errno } = fileFunctions();
  const bytes = Buffer.allocUnsafe(8 * KIB);
  for (let count; (count = syscall(GETDENTS64, fd, bytes, bytes.length)) !== 0;) {
    if (count < 0) throw lastError("listing a folder", errno());
    for (let at = 0; at < count; at += bytes.readUInt16LE(at + LENGTH_AT)) {
      const name = decodeName(bytes, at + NAME_AT, bytes.indexOf(0, at + NAME_AT));
      const type = bytes[at + TYPE_AT];
      if (name !== "." && name !== "..") yield { name, isFolder: type === DT_UNKNOWN ? undefined : type === DT_DIR };
    }
  }
}

/** Blocks until a change of a name in an open folder has queued its inotify events, which it does under the folder's lock. */
export function awaitRunningRename(fd: number): void {
  // The call takes that lock, and then fails for want of room.
  fileFunctions().syscall(GETDENTS64, fd, new Uint8Array(1), 0);
}
