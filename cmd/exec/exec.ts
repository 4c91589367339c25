import { CellError, hasReason, toCellError } from "../../lib/base/mod.ts";
import type { ExecControl, ExecEvent, ExecRequest, TerminalSize } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { SignalRelay } from "../process/signal_relay.ts";
import { say } from "../terminal/stderr.ts";
import { programOutput } from "../terminal/stdout.ts";
import { isTerminal, STDERR, STDIN, STDOUT } from "../terminal/tty.ts";
import { warn } from "../terminal/warn.ts";
import { connectToServiceNode } from "./service_node.ts";
import { assertOwnJson } from "../command/json_option.ts";

/** `cell exec` */
export function command(): AnyCommand {
  return createCommand("exec", {
    description: "Run one command with a service's release, variables, secrets, working folder and sandbox, " +
      "on the node that has the service.",
    examples: [
      ["cell exec orders -- sqlite3 orders.db", "opens its database"],
      ["cell exec orders -- ./migrate.ts", "Cell runs a packed script"],
      ["cell exec web --inside -- nginx -s reload", "signals the running program"],
      ["cell exec web --on attic -- ls -l", "the folder of one replica"],
    ],
    notes: "The exit code is the command's. It gets a terminal if stdin, stdout and stderr\nare terminals. " +
      "Like ssh, it reads all of stdin: in a loop or a piped script,\nadd </dev/null.",
  })
    .usage("<service> [options] -- <command...>")
    .argument("<service>", "a deployed service; it need not run", parseDeployedName)
    .argument("<command...>", "what to run, with its arguments")
    .option("--on <node>", "the node of the replica: its name or id")
    .option("--inside", "run among the processes of a running instance, and end with it")
    .option("--json", "print Cell's own failure as an object")
    .action(async (service, words, { on, inside }) => {
      assertOwnJson(words);
      await using agent = await connectToServiceNode(service, on);
      const terminal = [STDIN, STDOUT, STDERR].every(isTerminal) &&
        { name: process.env["TERM"] ?? "xterm", size: terminalSize() };
      try {
        const request = { service, command: words, ...terminal && { terminal } };
        await relay(agent, inside ? "execInside" : "exec", request);
      } finally {
        if (terminal) process.stdin.setRawMode(false);
      }
    });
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
