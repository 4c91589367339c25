import { CellError, fullName, prefixedName, stagedName, succeeds, UsageError } from "../../lib/base/mod.ts";
import {
  assertServiceName,
  currentStage,
  NUCLEUS,
  ownApp,
  ownScope,
  parseInstanceId,
} from "../../lib/host/home/mod.ts";
import { isOpenName, keyedName, parseForeignName, parseOpenName } from "../../lib/service/federation/mod.ts";

/** Validates and returns a service name. Throws a UsageError that states the naming rule. */
export function parseServiceName(name: string): string {
  try {
    assertServiceName(name);
    return name;
  } catch (error) {
    throw error instanceof CellError ? new UsageError(instanceAdvice(name) ?? error.message) : error;
  }
}

/**
 * Parses the name of a service that a command inspects. The name resolves within the command's stage, except for Cell's
 * own services.
 */
export function parseObservedName(name: string): string {
  return parseServiceName(fullName(parseServiceName(name), ownScope()));
}

/**
 * Whether commands list the service or event `name`. Without `--stage` or CELL_STAGE they list all, and otherwise only
 * those of that stage.
 */
export function isListed(name: string): boolean {
  return stagedName(name, currentStage()) === name;
}

/** Converts SERVICE.METHOD or SERVICE to its name in the command's stage. */
export function stagedHandler(handler: string): string {
  return handler.replace(/^[^.]+/, (service) => stagedName(service, currentStage()));
}

/** Whether commands list this row in the current stage, judged by the service in its `handler` (SERVICE.METHOD). */
export function isHandlerListed({ handler }: { readonly handler: string }): boolean {
  return stagedHandler(handler) === handler;
}

/**
 * Parses the name of a deployed service that a command changes. Rejects the agent. In a stage, the name never resolves
 * to production.
 */
export function parseDeployedName(name: string): string {
  if (name !== NUCLEUS) {
    return parseServiceName(stagedName(prefixedName(parseServiceName(name), ownApp()), currentStage()));
  }
  throw new UsageError(
    `${NUCLEUS} is the agent, not a deployed service: \`cell down\` ends it, \`cell restart ${NUCLEUS}\` restarts it`,
  );
}

/** Like `parseServiceName`, for a service to call. Recognizes the common mistakes SERVICE.METHOD and NODE/SERVICE. */
export function parseCalledName(name: string): string {
  try {
    if (parseForeignName(name) !== undefined) return name;
    // A malformed key gets its own message, and not that of a service's name.
    if (/^ed25519:/i.test(name) && parseOpenName(name) !== undefined) return name;
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
  if (isOpenName(name) && succeeds(() => keyedName(parseOpenName(name)!))) return name;
  const [, first, mark, second] = /^([a-z][a-z0-9-]*)([./])([\w$-]+)$/.exec(name) ?? [];
  if (mark === ".") throw new UsageError(`"${name}": the method is a separate argument. Write ${first} ${second}`);
  if (mark === "/") {
    throw new UsageError(
      `"${name}": ${first} is not a trusted author. Get the author's key, and run: cell registry trust ${first} KEY\n` +
        `If ${first} is a node, write the service's name alone. A call finds it on whichever node it runs`,
    );
  }
  return parseObservedName(name);
}

/** Returns a hint if `name` is an instance id, as `cell ps` lists them, and not a service. Otherwise undefined. */
function instanceAdvice(name: string): string | undefined {
  const id = parseInstanceId(name);
  if (id === undefined) return undefined;
  return `"${name}" is an instance: write the service, ${id.service}. Only \`cell logs ${id.service} --instance ${id.number}\` is about one`;
}
