/** The agent's methods for `cell exec`: part of `AgentMethods`. */

/** The size of a terminal. */
export interface TerminalSize {
  columns: number;
  rows: number;
}

/** One command, to be run as a process of a service. */
export interface ExecRequest {
  service: string;
  command: string[];
  /** Asks for a terminal. `name` is the value of TERM. */
  terminal?: { name: string; size: TerminalSize };
}

/**
 * An item of the `exec` stream, which begins with "started" and ends with "ended". A signal gives the exit code 128
 * plus its number.
 */
export type ExecEvent =
  | { kind: "started"; id: string; hasTerminal: boolean }
  | { kind: "stdout"; bytes: Uint8Array }
  | { kind: "stderr"; bytes: Uint8Array }
  | { kind: "ended"; exitCode: number };

/** A message to a running command. It does not wait behind input that the command has not read. */
export interface ExecControl {
  signal?: "SIGHUP" | "SIGINT" | "SIGQUIT" | "SIGTERM" | "SIGUSR1" | "SIGUSR2" | "SIGKILL";
  size?: TerminalSize;
}

/** The methods of `cell exec`. A caller needs the right to deploy on the node. */
export interface ExecApi {
  /** Runs a command, which is stopped if the call ends. With `[cell.data]` this node must own the data. */
  exec(request: ExecRequest, stdin: AsyncIterable<Uint8Array>): AsyncGenerator<ExecEvent, void, void>; // @remote
  /** Like `exec`, among the processes of a running instance, with which the command ends. Fails without one. */
  execInside(request: ExecRequest, stdin: AsyncIterable<Uint8Array>): AsyncGenerator<ExecEvent, void, void>; // @remote
  /** Sends a signal or terminal size to a command. Does nothing if the command has ended. */
  controlExec(id: string, control: ExecControl): Promise<void>; // @remote
}
