import { CellError, hasReason, toCellError } from "../../lib/base/mod.ts";
import type { ExecControl, ExecEvent, ExecRequest, TerminalSize } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { SignalRelay } from "../process/signal_relay.ts";
import { say } from "../terminal/stderr.ts";
import { programOutput } from "../terminal/stdout.ts";
import { isTerminal, STDERR, STDIN, STDOUT } from "../terminal/tty.ts";
import { warn } from "../terminal/warn.ts";

/** Runs a command of a service with this process's standard streams, and with its terminal if all three are one. */
export async function relayCommand(
  agent: AgentClient,
  method: "exec" | "execInside",
  service: string,
  command: string[],
): Promise<void> {
  const terminal = [STDIN, STDOUT, STDERR].every(isTerminal) &&
    { name: process.env["TERM"] ?? "xterm", size: terminalSize() };
  try {
    await relay(agent, method, { service, command, ...terminal && { terminal } });
  } finally {
    if (terminal) process.stdin.setRawMode(false);
  }
}

/** Runs the command through the agent, and relays its standard streams, signals and exit code. */
async function relay(agent: AgentClient, method: "exec" | "execInside", request: ExecRequest): Promise<void> {
  const signals = new SignalRelay();
  const sayEnded = (): void => say("cell: the command is ended, because nothing reads its output any more");
  const write = { stdout: programOutput("stdout", sayEnded), stderr: programOutput("stderr") };
  for await (const event of explainingLoss(agent[method](request, input()))) {
    if (event.kind === "stdout" || event.kind === "stderr") await write[event.kind](event.bytes);
    else if (event.kind === "ended") process.exitCode = event.exitCode;
    else {
      const send = (control: ExecControl): void =>
        void agent.controlExec(event.id, control).catch((error) => warn([toCellError(error).message]));
      signals.onSignal = (signal) => send({ signal: signal as NonNullable<ExecControl["signal"]> });
      if (event.hasTerminal) {
        process.stdin.setRawMode(true);
        process.stdout.on("resize", () => send({ size: terminalSize() }));
      } else if (request.terminal) warn(["the command gets no terminal, because its sandbox is Landlock"]);
    }
  }
}

/** Passes the events on. If the connection is lost while the command runs, its error says what that means for it. */
async function* explainingLoss(events: AsyncIterable<ExecEvent>): AsyncGenerator<ExecEvent, void, void> {
  let hasStarted = false;
  try {
    for await (const event of events) {
      hasStarted = true;
      yield event;
    }
  } catch (error) {
    if (!hasStarted || !hasReason(error, "unserved")) throw error;
    const { code, message } = toCellError(error);
    throw new CellError(code, `${message}. That kills the command, as every restart of the agent does`, {
      cause: error,
    });
  }
}

async function* input(): AsyncGenerator<Uint8Array, void, void> {
  yield* process.stdin.iterator({ destroyOnReturn: false });
}

function terminalSize(): TerminalSize {
  return { columns: process.stdout.columns || 80, rows: process.stdout.rows || 24 };
}
