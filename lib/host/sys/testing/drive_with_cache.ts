import { fstatSync } from "node:fs";
import { constants } from "node:os";
import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

const F_FULLFSYNC = 51;

/** The drive of this process until it is disposed of. */
export interface DriveWithCache extends Disposable {
  /** The inode of the file of each F_FULLFSYNC, in order. */
  readonly flushed: number[];
}

/** Plays macOS, where only F_FULLFSYNC empties the drive's cache. With `failure`, each such call fails with that error. */
export function driveWithCache(failure?: keyof typeof constants.errno): DriveWithCache {
  const platform = currentPlatform();
  const functions = libc();
  const { fullSyncCommand } = platform;
  const { fcntl, errno } = functions;
  const flushed: number[] = [];
  platform.fullSyncCommand = F_FULLFSYNC;
  functions.fcntl = (fd, command) => {
    if (command === F_FULLFSYNC) flushed.push(fstatSync(fd).ino);
    return failure === undefined ? 0 : -1;
  };
  if (failure !== undefined) functions.errno = () => constants.errno[failure];
  return {
    flushed,
    [Symbol.dispose]() {
      Object.assign(platform, { fullSyncCommand });
      Object.assign(functions, { fcntl, errno });
    },
  };
}
