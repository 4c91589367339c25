import { isatty } from "node:tty";
import { errorCode } from "../../lib/base/mod.ts";
import type { RpcClient } from "../../lib/rpc/mod.ts";
import { signalExitCode, SignalRelay } from "../process/signal_relay.ts";
import { notePrinted } from "../terminal/printed_text.ts";
import { STDERR, STDIN, STDOUT } from "../terminal/tty.ts";
import { FORWARDED_VARIABLES, type RunOutput, type RunRequest } from "./protocol.ts";

/** The commands that take times, and get this machine's zone. `cell up` would pass it on to all services. */
const COMMANDS_WITH_TIMES: readonly string[] = ["logs", "history"];
/** The commands whose stdout is the user's own data, and has no advice. */
const COMMANDS_WITH_DATA: readonly string[] = ["call", "dht", "kv", "logs"];

/**
 * Runs `cell ...words` on the server with this process's streams and signals, and sets the exit code. Unless `needsStdin`, stdin
 * is read only in an interactive run: it may belong to a shell's loop or to a pager.
 */
export async function runOnServer(session: RpcClient, words: readonly string[], needsStdin: boolean): Promise<void> {
  const hasInput = needsStdin || (isatty(STDIN) && isatty(STDOUT));
  const screens = [STDOUT, STDERR].filter(isatty);
  const isRaw = hasInput && isatty(STDIN) && screens.length > 0;
  const screen = isatty(STDOUT) ? process.stdout : process.stderr;
  const env = FORWARDED_VARIABLES.filter((name) => name in process.env)
    .map((name) => ({ name, value: process.env[name]! }));
  if (COMMANDS_WITH_TIMES.includes(words[0] ?? "")) env.push({ name: "TZ", value: Temporal.Now.timeZoneId() });
  const request: RunRequest = {
    words,
    env,
    terminals: isRaw ? [STDIN, ...screens] : screens,
    columns: screen.columns || 80,
    rows: screen.rows || 24,
  };
  relaySignals(session);
  // This call fails only if the connection is lost, which the output stream reports.
  screen.on("resize", () => void Promise.allSettled([session.call("resize", [screen.columns, screen.rows])]));
  // Put the local terminal into raw mode, because the server's terminal echoes, edits lines and turns Ctrl-C into a
  // signal.
  if (isRaw) {
    process.stdin.setRawMode(true);
    process.on("exit", () => process.stdin.setRawMode(false));
  }
  const input = async function* (): AsyncGenerator<Uint8Array> {
    if (hasInput) yield* process.stdin;
  };
  for await (const { fd, bytes, exitCode } of session.stream("run", [request, input()]) as AsyncIterable<RunOutput>) {
    if (fd === STDERR || !COMMANDS_WITH_DATA.includes(words[0]!)) notePrinted(new TextDecoder().decode(bytes));
    if (exitCode !== undefined) process.exitCode = exitCode;
    else if (!await write(fd === STDOUT ? process.stdout : process.stderr, bytes) && fd === STDOUT) return;
  }
}

/**
 * Forwards signals to the remote command. A second signal ends this process if the server has not confirmed the first.
 */
function relaySignals(session: RpcClient): void {
  let isUnconfirmed = false;
  new SignalRelay().onSignal = (signal) => {
    const exit = (): never => process.exit(signalExitCode(signal));
    if (isUnconfirmed) exit();
    isUnconfirmed = true;
    session.call("signal", [signal]).then(() => isUnconfirmed = false, exit);
  };
}

/** Writes bytes to a stream. Resolves to false if the reader has exited, as after `| head`. */
function write(stream: NodeJS.WriteStream, bytes: Uint8Array): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void => errorCode(error) === "EPIPE" ? resolve(false) : reject(error);
    stream.once("error", fail).write(bytes, (error) => {
      if (error) return fail(error);
      stream.off("error", fail);
      resolve(true);
    });
  });
}
