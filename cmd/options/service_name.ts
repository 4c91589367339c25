import { CellError, serviceInStage, stagedName } from "../../lib/base/mod.ts";
import { assertServiceName, currentStage, NUCLEUS, ownStage, parseInstanceId } from "../../lib/host/home/mod.ts";
import { parseForeignName } from "../../lib/service/federation/mod.ts";
import { UsageError } from "../cli/usage_error.ts";

/** Gives a service's name back; throws UsageError, with the rule, when it cannot be one. */
export function parseServiceName(name: string): string {
  try {
    assertServiceName(name);
    return name;
  } catch (error) {
    throw error instanceof CellError ? new UsageError(instanceAdvice(name) ?? error.message) : error;
  }
}

/** The service that a command looks at: that of its stage, unless it is one of Cell's own. */
export function parseObservedName(name: string): string {
  return parseServiceName(serviceInStage(parseServiceName(name), ownStage()));
}

/** Whether a list shows a service or an event: all do without a stage, else those of the stage. */
export function isListed(name: string): boolean {
  return stagedName(name, currentStage()) === name;
}

/** SERVICE.METHOD or SERVICE, in the command's stage. */
export function stagedHandler(handler: string): string {
  return handler.replace(/^[^.]+/, (service) => stagedName(service, currentStage()));
}

/** `isListed` for a row with SERVICE.METHOD. */
export function isHandlerListed({ handler }: { readonly handler: string }): boolean {
  return stagedHandler(handler) === handler;
}

/** The deployed service that a command changes. It is never the agent, and in a stage never one of production. */
export function parseDeployedName(name: string): string {
  if (name !== NUCLEUS) return parseServiceName(stagedName(parseServiceName(name), currentStage()));
  throw new UsageError(
    `${NUCLEUS} is the agent, no deployed service: \`cell down\` ends it, \`cell restart ${NUCLEUS}\` executes it anew`,
  );
}

/** Like `parseServiceName`, for what is called: people add the method, as code does, or the node, as for `cell logs`. */
export function parseCalledName(name: string): string {
  try {
    if (parseForeignName(name) !== undefined) return name;
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
  const [, first, mark, second] = /^([a-z][a-z0-9-]*)([./])([\w$-]+)$/.exec(name) ?? [];
  if (mark === ".") throw new UsageError(`"${name}": the method is a word of its own. Write ${first} ${second}`);
  if (mark === "/") {
    throw new UsageError(`"${name}": write the service's name alone. A call finds it on whichever node it runs`);
  }
  return parseObservedName(name);
}

/** What to write for one instance, as `cell ps` lists them; undefined when `name` is none. */
function instanceAdvice(name: string): string | undefined {
  const id = parseInstanceId(name);
  if (id === undefined) return undefined;
  return `"${name}" is an instance: write the service, ${id.service}. Only \`cell logs ${id.service} --instance ${id.number}\` is about one`;
}
