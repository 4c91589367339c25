/** Waits for a started program to become ready, and words the failures of its start. */
import { CellError, holdsWithin, SECOND } from "../../base/mod.ts";
import type { ProcessTree } from "../../host/sys/mod.ts";
import type { ProgramSettings } from "../proxy_protocol/mod.ts";
import type { ChildProgram } from "./child_program.ts";
import { awaitHealth, BROKEN_AFTER_MS, type StartErrors } from "./health_checks.ts";
import type { Front, ProgramOptions } from "./program_options.ts";
import type { ProgramPort } from "./program_port.ts";

/** A program without a port counts as ready after running for this long. */
export const SETTLE_MS = 1 * SECOND;
/** See `PortSearch.patienceMs`. */
const PORT_PATIENCE_MS_MAX = 60 * SECOND;

/** Waits until the checks pass. Throws FAILED_PRECONDITION with the reason otherwise. */
export async function untilReady(
  { check, usesPort }: Front,
  child: ChildProgram | undefined,
  port: ProgramPort | undefined,
  errors: StartErrors,
  options: ProgramOptions,
): Promise<void> {
  const { startDeadline, givesUpEarly, interceptor } = options;
  const ended = endOf(child);
  const broken = new AbortController();
  const onStatus = (status: number | undefined): void => {
    if (errors.record(status, performance.now()) && givesUpEarly) broken.abort();
  };
  const givenUp = AbortSignal.any([ended, broken.signal, startDeadline]);
  const problem = check && await awaitHealth((signal) => check(signal, onStatus), givenUp);
  if (check === undefined && child !== undefined) await holdsWithin(SETTLE_MS, () => givenUp.aborted);
  if (problem === undefined && interceptor !== undefined) {
    // A recovery that outlasts the start does not fail it, because the next start would have to begin again.
    await holdsWithin(Infinity, () => givenUp.aborted || !interceptor.isRecovering());
  }
  const failure = (message: string): CellError => startFailure(message, options);
  if (usesPort && port!.isTaken()) {
    throw failure(
      `a process that it has not started listens at its port ${port!.port}. Start it again. ` +
        "If the command has a daemon listen for it, as docker does, run the server itself",
    );
  }
  if (ended.aborted) throw failure(`${ended.reason}${child!.advice}`);
  if (problem === undefined) return;
  if (broken.signal.aborted) {
    throw failure(
      `its health check fails: ${problem} for ${BROKEN_AFTER_MS / SECOND} s, while visitors waited. ` +
        "Correct the program, or the path in [cell.http] health. If it only needs longer, set start_timeout",
    );
  }
  const why = (usesPort ? port!.mistake() : undefined) ?? `its health check fails: ${problem}`;
  throw lateStart(why, options);
}

/** Whether an image is a server whose port neither its settings nor Cell choose. */
export function isPortOpen({ image, command = [], http, isTcp }: ProgramSettings): boolean {
  const isChosen = image?.hasPortVariables !== false || image.port !== undefined ||
    command.some((word) => word.includes("{port}"));
  return !isChosen && (http !== undefined || isTcp);
}

/** See `findPort`. Throws FAILED_PRECONDITION if the program ends first, or its start is out of time. */
export async function listeningPort(
  child: ChildProgram,
  tree: ProcessTree,
  options: ProgramOptions,
  log: (line: string) => void,
): Promise<number> {
  const { findPort, noPortText } = await import("./find_port.ts");
  const { settings: { isTcp, ports = {} }, container, startDeadline } = options;
  const ended = endOf(child);
  const table = isTcp ? "tcp" : "http";
  const excluded = Object.values(ports).filter((target) => target !== "{port}");
  const signal = AbortSignal.any([ended, startDeadline]);
  const patienceMs = Math.min(options.startTimeoutMs / 2, PORT_PATIENCE_MS_MAX);
  const { host, exposedPorts: exposed } = container!;
  const port = await findPort({ host, table, exposed, excluded, tree, signal, patienceMs });
  if (ended.aborted) throw startFailure(`${ended.reason}${child.advice}`, options);
  if (port === undefined) throw lateStart(noPortText({ tree }), options);
  log(`[cell.${table}] names no port, and the image listens at ${port}. With port = ${port} there, it starts sooner`);
  return port;
}

/** Aborts with the description of the program's exit. */
function endOf(child: ChildProgram | undefined): AbortSignal {
  const ended = new AbortController();
  void child?.ended.then((how) => ended.abort(how));
  return ended.signal;
}

function lateStart(why: string, options: ProgramOptions): CellError {
  return startFailure(`not ready within ${options.startTimeoutMs / SECOND} s (start_timeout): ${why}`, options);
}

function startFailure(message: string, { container, failureAdvice, flushOutput }: ProgramOptions): CellError {
  // The advice depends on the output.
  flushOutput();
  return new CellError("FAILED_PRECONDITION", message + (container?.advice ?? "") + (failureAdvice?.() ?? ""));
}
