/** Writes and syncs files all the time, as a backup or a database beside us would: `bun disk_hog.ts FOLDER`. */
import { closeSync, fsyncSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";

const bytes = new Uint8Array(32 * 1024 * 1024).fill(7);
console.log(JSON.stringify({ ready: true }));
for (;;) {
  const fd = openSync(join(process.argv[2]!, "hog"), "w");
  writeSync(fd, bytes);
  fsyncSync(fd);
  closeSync(fd);
  // A signal to end is heard between two files.
  await Bun.sleep(0);
}
