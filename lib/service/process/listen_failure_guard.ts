import { CellError, SECOND } from "../../base/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { listenFailureOf, portOwner, thrownText, withoutPackagePath } from "../errors/mod.ts";

/** Exit code of a process that could not begin to serve. */
const EXIT_FAILED = 1;
/**
 * For this long after the start, a failed listen still ends the process. A module may open its server late, such as
 * after its database.
 */
export const OPENING_MS = 30 * SECOND;

/** Ends a process whose service fails to start. */
export interface StartGuard {
  /** Logs the error as the reason for the failed start, and ends the process. */
  readonly fail: (error: unknown) => never;
  /** The service is up: from now on only failures to listen end the process, and after `OPENING_MS` nothing does. */
  onServing(): void;
}

/**
 * Ends this process if its code fails to listen in a timer, an unawaited promise or a server event, since the service
 * would otherwise run without its server. An error thrown in a call ends nothing, but the runtime does not reveal which
 * call a rejected promise belongs to.
 *
 * `whileLoading` sets the effect of any other unhandled error before the service is up. The module may wait forever for
 * the failed operation, so under the agent, which restarts it, it should exit at once.
 */
export function guardStart(
  instance: string,
  log: (line: string) => void,
  whileLoading: "ends the process" | "ends nothing",
): StartGuard {
  let endsWithAny = whileLoading === "ends the process";
  const fail = (error: unknown): never => {
    log(`${failedStart(instance)}${describeFailure(error)}`);
    process.exit(EXIT_FAILED);
  };
  const onFailure = (error: unknown): void => {
    if (endsWithAny || (currentCall() === undefined && listenFailureOf(error) !== undefined)) fail(error);
  };
  process.on("uncaughtException", onFailure);
  process.on("unhandledRejection", onFailure);
  return {
    fail,
    onServing() {
      endsWithAny = false;
      const end = (): void => {
        process.off("uncaughtException", onFailure);
        process.off("unhandledRejection", onFailure);
      };
      setTimeout(end, OPENING_MS).unref();
    },
  };
}

/** Returns the prefix of the log line that gives the reason for a failed start. */
export function failedStart(instance: string): string {
  return `${instance} did not start: `;
}

/** Describes a failure: a `CellError` by its message, and any other error with its stack and causes. */
export function describeFailure(error: unknown): string {
  if (error instanceof CellError) return withoutPackagePath(error.message);
  return [thrownText(error), ...portOwner(error)].join("\n");
}
