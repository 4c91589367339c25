/** Asks a disk whether it answers. Shells ask, because a call of `node:fs/promises` would occupy a thread for good. */
import { orElse, SECOND, shellText } from "../../base/mod.ts";

/** A probe begins anew after this time, because it stays with its old disk when a user unmounts that. */
const PROBE_MS_MAX = 15 * SECOND;

/**
 * Returns a script that ends when the disk of `folder` has answered; an error is an answer too. It changes nothing, and
 * wakes no sleeping drive. `df` asks a file server, and `rmdir` waits for a frozen file system. The loop waits while the
 * drive has requests and completes none (Documentation/block/stat.rst in Linux), so a busy drive counts as answering.
 */
export function probeScript(folder: string): string {
  return `folder=${shellText(folder, "sh")}
    device=$(df -P "$folder/" | { read -r _; read -r device _; readlink -f "$device"; })
    rmdir "$folder/.no-such-folder.here"
    before=
    while read -r reads _ _ _ writes _ _ _ waiting _ <"/sys/class/block/\${device##*/}/stat" &&
      [ "$waiting" != 0 ] && [ "\${before:=$reads.$writes}" = "$reads.$writes" ]; do sleep 0.1; done`;
}

/** Resolves when the disk of `folder` answers. */
export async function untilAnswered(folder: string): Promise<void> {
  while (await hangs(folder));
}

async function hangs(folder: string): Promise<boolean> {
  const command = ["/bin/sh", "-c", probeScript(folder)];
  const shell = orElse(() => Bun.spawn(command, { stdio: ["ignore", "ignore", "pipe"], detached: true }), undefined);
  if (shell === undefined) return false;
  shell.unref();
  let isKilled = false;
  const timer = setTimeout(() => isKilled = orElse(() => process.kill(-shell.pid, "SIGKILL"), false), PROBE_MS_MAX)
    .unref();
  // The pipe ends with the shell's last child, so children that no signal ends do not pile up.
  await shell.stderr.bytes();
  clearTimeout(timer);
  return isKilled;
}
