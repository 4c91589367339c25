import { closeSync, fchmodSync } from "node:fs";
import { MS, SECOND, succeeds } from "../../base/mod.ts";
import { anonymousFile, closingOnFailure, isReadableWithin, makePipe, redirect } from "../sys/mod.ts";
import { HIDDEN, hiddenTexts } from "./hidden_secrets.ts";

/** Taken before a worker wraps it for the service's children. */
const { spawn } = Bun;
/** How long a process waits for its guard to catch up. A guard that takes longer has a child's flood to copy. */
const CATCH_UP_MS_MAX = 0.1 * SECOND;
const POLL_MS = 0.2 * MS;

/** A `cat` that fails on a full disk is started again, so the output is lost and its writer does not block. */
const COPY = `trap '' HUP INT TERM; while cat; [ $? = 1 ]; do :; done`;
/** Reads the texts to hide from descriptor 3. It needs no further process, and is far slower than `cat`. */
const FILTER = `trap '' HUP INT TERM
while IFS= read -r secret <&3; do set -- "$@" "$secret"; done
while IFS= read -r line || [ "$line" ]; do
  for secret; do
    done=
    while case $line in *"$secret"*) ;; *) false;; esac; do
      before=\${line%%"$secret"*}; done=$done$before'${HIDDEN}'; line=\${line#"$before$secret"}
    done
    line=$done$line
  done
  printf '%s\\n' "$line"
done`;

/**
 * Puts a pipe between this process's descriptors 1 and 2 and its log. Whoever opens `/dev/stderr` opens what the
 * descriptor names, and a shell's `>` would empty a file. A shell copies the pipe into the log, because this process
 * cannot while it waits for a synchronous child, or crashes. The shell ends with the pipe's last writer.
 */
export class OutputGuard {
  readonly #readFd: number;
  #isClosed = false;

  /**
   * Throws if the shell cannot start. With `isOneProcess` it starts no `cat`. `onKilled` must give the descriptors
   * another place, or their writers block.
   */
  constructor(logFd: number, isOneProcess: boolean, onKilled: () => void) {
    using opened = new DisposableStack();
    const { readFd, writeFd } = makePipe();
    opened.adopt(writeFd, closeSync);
    const secrets = hiddenTexts().map((text) => `${text}\n`).join("");
    closingOnFailure(readFd, () => {
      // A child may switch users and then open /dev/stdout. The mode is safe, because the pipe has no other path.
      succeeds(() => fchmodSync(writeFd, 0o622));
      const files = secrets === "" ? [] : [opened.adopt(anonymousFile(secrets), closeSync)];
      spawn(["/bin/sh", "-c", 'eval "$SCRIPT"', "cell-log"], {
        cwd: "/",
        env: {
          SCRIPT: secrets !== "" || isOneProcess ? FILTER : COPY,
          PATH: `/usr/bin:/bin:${process.env["PATH"] ?? "/"}`,
        },
        stdio: [readFd, logFd, "ignore", ...files],
        detached: true,
        onExit: () => void (this.#isClosed || onKilled()),
      }).unref();
    });
    this.#readFd = readFd;
    redirect(writeFd, 1);
    redirect(writeFd, 2);
  }

  /** Waits until the shell has taken what is in the pipe, so that those lines come before this process's next one. */
  catchUp(): void {
    if (!isReadableWithin(this.#readFd, 0)) return;
    const untilMs = performance.now() + CATCH_UP_MS_MAX;
    while (isReadableWithin(this.#readFd, 0) && performance.now() < untilMs) Bun.sleepSync(POLL_MS);
    // The shell has yet to write what it has read last.
    Bun.sleepSync(POLL_MS);
  }

  /** Call it when the descriptors point elsewhere. The shell goes on for the children that still have the pipe. */
  close(): void {
    this.#isClosed = true;
    closeSync(this.#readFd);
  }
}
