import { CellError, notStartedError } from "../../base/mod.ts";
import type { Change } from "../../schema/mod.ts";

/**
 * Whether an agent has refused a call only because the signature has optional properties that it does not know. The call can then be
 * made with the agent's own signature. Throws FAILED_PRECONDITION if `args` sets such a property, which would have no effect.
 */
export function lacksOnlyUnusedProperties(error: unknown, args: readonly unknown[]): boolean {
  const { reason, started, changes = [] } = (error instanceof CellError && error.data || {}) as Partial<GeneRefusal>;
  const breaking = changes.filter(({ compatible }) => !compatible);
  // A change has no code on the wire.
  const isUnknownProperty = ({ message }: Change): boolean => message.startsWith("callers send a property that");
  if (reason !== "gene" || started !== false || breaking.length === 0 || !breaking.every(isUnknownProperty)) {
    return false;
  }
  const used = breaking.find(({ path }) => isSet(args, path.match(/\[\d*\]|(?<=\.)\w+/g) ?? []));
  if (used === undefined) return true;
  const message = `the agent is too old for ${used.path.split(".").at(-1)}. Upgrade it first: cell upgrade`;
  throw notStartedError("FAILED_PRECONDITION", message, { cause: error });
}

interface GeneRefusal {
  readonly reason: string;
  readonly started: boolean;
  readonly changes: readonly Change[];
}

/** Whether the value at a path is set and not an empty list. The step "[]" matches any item. */
function isSet(value: unknown, [step, ...rest]: readonly string[]): boolean {
  if (value === undefined || value === null) return false;
  if (step === undefined) return !Array.isArray(value) || value.length > 0;
  if (step === "[]") return (value as unknown[]).some((item) => isSet(item, rest));
  return isSet((value as Record<string, unknown>)[step.replace(/^\[(\d+)\]$/, "$1")], rest);
}
