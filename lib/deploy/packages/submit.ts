/** Hands a request to an agent, and explains its refusal of breaking changes. */
import { CellError, counted, withReason } from "../../base/mod.ts";
import type { Change } from "../../schema/mod.ts";
import { MOVED_NAMES_ADVICE } from "../../service/proxy_protocol/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import type { Context, DeployOptions, Reporter } from "../model/mod.ts";
import { rolePackage } from "./build.ts";
import { requestOf } from "./request.ts";
import { sendPackage } from "./upload.ts";

const ADVICE = "--parallel keeps the old species beside it, --force replaces it anyway";

/** Starts a built-in role that Cell itself needs on the node of the context, without checks and without waiting. */
export async function startRole(context: Context, role: RoleEntry, options: DeployOptions = {}): Promise<void> {
  const built = await rolePackage(role);
  await sendPackage(context.agent, built);
  await context.agent.deployScaled(requestOf({ mode: "deploy" }, built, options));
}

/** Runs `deploy`. If the agent refuses because of breaking changes, emits them and rethrows the error with advice. */
export async function namingBreaks<Answer>(
  context: Reporter,
  service: string,
  deploy: () => Promise<Answer>,
): Promise<Answer> {
  try {
    return await deploy();
  } catch (error) {
    const refusal = refusalOf(error);
    if (refusal === undefined) throw error;
    const { changes, release, isSameSpecies } = refusal;
    context.emit({ kind: "breaking-changes", changes });
    const breaking = changes.filter(({ compatible }) => !compatible).length;
    const subject = release === undefined ? service : `release ${release} of ${service}`;
    const fact = `${subject} has callers that ${counted(breaking, "change breaks", "changes break")}`;
    throw breakingError(`${fact}. ${isSameSpecies ? MOVED_NAMES_ADVICE : ADVICE}`, { cause: error });
  }
}

/** The error of a release that would break its callers. */
export function breakingError(message: string, options?: { cause: unknown }): CellError {
  return withReason(new CellError("FAILED_PRECONDITION", message, options), { kind: "breaking-changes" });
}

/**
 * Extracts from a refusal the breaking changes and the running release that they break, if there is one.
 */
export function refusalOf(
  error: unknown,
): { changes: Change[]; release: number | undefined; isSameSpecies: boolean } | undefined {
  if (!(error instanceof CellError) || error.code !== "FAILED_PRECONDITION") return undefined;
  const data = error.data as { changes?: unknown; release?: unknown; isSameSpecies?: unknown } | null | undefined;
  if (!Array.isArray(data?.changes)) return undefined;
  return {
    changes: data.changes as Change[],
    release: typeof data.release === "number" ? data.release : undefined,
    isSameSpecies: data.isSameSpecies === true,
  };
}
