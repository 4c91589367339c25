import { CellError, SECOND } from "../../base/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { listenFailureOf, portOwner, thrownText, withoutPackagePath } from "../errors/mod.ts";

/** Exit code of a process that could not begin to serve. */
const EXIT_FAILED = 1;
/** A server that a module opens later, after its database for instance, belongs to its start for so long. */
export const OPENING_MS = 30 * SECOND;

/** How a process that cannot begin to serve ends. */
export interface StartGuard {
  /** Logs why, and ends the process. */
  readonly fail: (error: unknown) => never;
  /** The service is up: from now on only failures to listen end the process, and after `OPENING_MS` nothing does. */
  onServing(): void;
}

/**
 * Ends this process when its code cannot listen at an address, outside of what is awaited: in a timer, a promise, the event
 * of a server. The service would go on without its server. An error that is thrown in a call ends nothing; of a promise
 * the runtime does not say whose it was.
 *
 * `whileLoading` says what any other forgotten failure does until the service is up. The module may await what has failed,
 * for ever: the agent, which starts it again, wants to know at once.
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

/** How the log's line begins that says why an instance could not begin to serve. */
export function failedStart(instance: string): string {
  return `${instance} did not start: `;
}

/** Our errors say everything; others are told with their stacks, and with what caused them. */
export function describeFailure(error: unknown): string {
  if (error instanceof CellError) return withoutPackagePath(error.message);
  return [thrownText(error), ...portOwner(error)].join("\n");
}
