import { hostname } from "node:os";
import { OutcomeError, SECOND, UsageError } from "../../lib/base/mod.ts";
import { type HeldLock, type StoreClient, takeLock } from "../../lib/store/client/mod.ts";
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { formatDuration, parseDuration } from "../options/duration.ts";
import { signalExitCode, SignalRelay } from "../process/signal_relay.ts";
import { withStore } from "./kv/open_store.ts";
import { parseName } from "./kv/store_options.ts";
import { runLocked } from "./run_locked.ts";
import { say } from "../terminal/stderr.ts";
import { assertOwnJson } from "../command/json_option.ts";

const TTL_MS = 15 * SECOND;
/**
 * The minimum TTL of a lock. The owner gives up a lock after three fifths of the TTL without a renewal, so the store
 * must be able to elect a new leader within that time.
 */
const TTL_MS_MIN = 3 * SECOND;

/** `cell lock` */
export function command(program: Program): AnyCommand {
  return createCommand("lock", {
    description:
      "Run a command while holding a lock. One process in the cluster holds the lock, and the others wait in order of arrival.",
    examples: [
      ["cell lock deploy -- ./deploy.sh", "runs when nobody else deploys"],
      ["cell lock backup --no-wait -- ./backup.sh", "exit code 124 if one runs"],
      ["cell lock db -- sh -c 'echo $CELL_FENCE'", "grows with each holder"],
    ],
    notes: "The exit code is the command's. When the lock is lost, the command gets SIGTERM,\n" +
      "then SIGKILL, and the exit code is 125. It also ends if cell lock is killed.",
  })
    .usage("<name> [options] -- <command...>")
    .argument("<name>", "the lock's name", parseName)
    .argument("<command...>", "what to run, with its arguments")
    .option("--ttl <duration>", "after a crash, others get it this much later (default: 15s)", parseTtl)
    .option("--wait <duration>", "wait no longer than this", parseDuration)
    .option("--no-wait", "do not wait at all")
    .option("--json", "print Cell's own failure as an object")
    .action(async (name, words, { ttl = TTL_MS, wait }) => {
      assertOwnJson(words);
      const signals = new SignalRelay();
      await withStore(program, async (store) => {
        const { fence, lease } = await waitForLock(store, name, ttl, wait === false ? 0 : wait, signals);
        try {
          process.exitCode = await runLocked(words, fence, lease, signals);
        } finally {
          await lease.release();
        }
      });
    });
}

/** Acquires the lock. Throws OutcomeError if it is not free within `waitMs`, or if a signal arrives. */
async function waitForLock(
  store: StoreClient,
  name: string,
  ttlMs: number,
  waitMs: number | undefined,
  signals: SignalRelay,
): Promise<HeldLock> {
  const given = new AbortController();
  const giveUp = (why: string, exitCode: number) => given.abort(new OutcomeError(`lock ${name}: ${why}`, exitCode));
  signals.onSignal = (signal) => giveUp(`${signal} interrupted the wait`, signalExitCode(signal));
  let timer: Timer | undefined;
  let first = "";
  try {
    return await takeLock(store, name, {
      ttlMs,
      owner: `pid ${process.pid} on ${hostname()}`,
      signal: given.signal,
      onWait: (owner) => {
        first = owner;
        if (waitMs === 0) return giveUp(`taken by ${first}`, EXIT.lockTaken);
        say(`lock ${name}: waiting for ${first}`);
        // The timer starts only once the lock is contended, so a free lock is acquired however short `waitMs` is.
        if (waitMs === undefined) return;
        timer ??= setTimeout(() => giveUp(`taken for ${formatDuration(waitMs)}, by ${first}`, EXIT.lockTaken), waitMs);
      },
    });
  } finally {
    clearTimeout(timer);
  }
}

function parseTtl(text: string): number {
  const ttlMs = parseDuration(text);
  if (ttlMs >= TTL_MS_MIN) return ttlMs;
  throw new UsageError(
    `--ttl: expected at least ${TTL_MS_MIN / SECOND}s, so that the lock outlives a change of leader`,
  );
}
