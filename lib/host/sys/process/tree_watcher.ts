import { closeSync, writeSync } from "node:fs";
import { orElse, succeeds } from "../../../base/mod.ts";
import { makePipe } from "../files/make_pipe.ts";
import { markOwnTree, type ProcessTree } from "./process_tree.ts";

/**
 * The watcher's script. It reads commands until the pipe closes, which happens when the writing process ends. It then
 * kills marked processes until a search finds no new one, which is enough because a killed process cannot fork. Its
 * argument enables the copying of output pipes.
 */
const SCRIPT = `trap '' HUP INT TERM
while read -r kind value; do case $kind in
  group) groups="$groups $value";;
  ended) all=$groups; groups=; for group in $all; do [ "$group" = "$value" ] || groups="$groups $group"; done;;
  mark) mark=$value;;
esac; done
for group in $groups; do kill -9 "-$group"; done
while [ "$mark" ]; do
  before=$killed
  for file in $(grep -ls "^Max realtime timeout  *$mark " /proc/[0-9]*/limits); do
    pid=\${file#/proc/}; pid=\${pid%/*}
    case "$killed " in *" $pid "*) ;; *) kill -9 "$pid"; killed="$killed $pid";; esac
  done
  [ "$killed" = "$before" ] && break
done
trap - TERM
if [ "$1" ]; then cat <&3 & exec cat <&4; fi`;

/**
 * A shell that kills the descendants of this process when this process ends, also by SIGKILL. It has a session of its own and
 * needs about 100 KB. Without `/bin/sh` there is none, and nothing happens.
 */
export class TreeWatcher {
  readonly #orders: number;

  /**
   * `output` holds the descriptors of two pipes. After this process has ended, the watcher copies their data to
   * standard output until they close.
   */
  constructor(output?: readonly [number, number]) {
    const { readFd, writeFd } = makePipe();
    this.#orders = writeFd;
    orElse(() =>
      Bun.spawn(["/bin/sh", "-c", 'eval "$SCRIPT"', "cell-watcher", ...output ? ["output"] : []], {
        cwd: "/",
        env: { SCRIPT, PATH: `/usr/bin:/bin:${process.env["PATH"] ?? "/"}` },
        stdio: [readFd, output ? "inherit" : "ignore", "ignore", ...output ?? []],
        detached: true,
      }).unref(), undefined);
    closeSync(readFd);
  }

  /** The watcher will kill this process group. */
  addGroup(group: number): void {
    this.#order(`group ${group}`);
  }

  /** Removes a process group that has ended, because its id may be reused. */
  removeGroup(group: number): void {
    this.#order(`ended ${group}`);
  }

  /** Makes the watcher kill all descendants that this process starts from now on. */
  addTree(): ProcessTree {
    const tree = markOwnTree();
    this.#order(`mark ${tree.mark}`);
    return tree;
  }

  #order(line: string): void {
    // Ignore a failed write: if the watcher was killed, the agent kills the descendants instead.
    succeeds(() => writeSync(this.#orders, `${line}\n`));
  }
}
