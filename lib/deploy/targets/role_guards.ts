/**
 * Guards are the options that restrict access to a role, such as `--tokens`. A deploy keeps them, and replaces all
 * other options.
 */
import { CellError, nameList } from "../../base/mod.ts";
import type { DeployChange } from "../../service/agent_api/mod.ts";
import { negatedFlag, type RoleEntry, type RoleOption } from "../../service/role/mod.ts";
import { VARIABLE_PREFIX } from "../consequences/mod.ts";
import { type PreviewedRelease, report, type Reporter } from "../model/mod.ts";

/** Adds to the request of a role's release each guard that it omits and that is enabled on some node. */
export function keepingGuards(
  context: Reporter,
  release: PreviewedRelease,
  { options = [] }: RoleEntry,
): PreviewedRelease {
  const { request, preview } = release;
  const { turnsOff = [] } = preview;
  const { service, env } = request;
  if (env === undefined) return release;
  const omitted = options.filter(({ variable }) => !Object.hasOwn(env, variable));
  assertNoLoss(release, omitted);
  const guards = omitted.filter(({ guard }) => guard);
  const kept = guards.filter(({ variable }) => turnsOff.includes(variable));
  for (const option of guards) {
    const { flags } = option;
    if (kept.includes(option)) {
      const text = `${service} keeps ${flags} of the release before. ${negatedFlag(option)} turns it off`;
      report(context, "guards-kept", service, text);
    } else if (preview.changes.some(isUnreadable)) {
      const why = `the agent cannot tell whether ${service} has ${flags}, and this deploy turns the option off`;
      report(context, "guards-unknown", service, `${why}. To keep it, deploy with ${flags}`);
    }
  }
  // Omit guard options that stay off from the change summary. The summary sees no values, so it would report them as
  // added.
  const stillOff = options.filter(({ variable, guard }) =>
    guard && env[variable] === "false" && !turnsOff.includes(variable)
  );
  const unchanged = [...kept, ...stillOff].map(({ variable }) => VARIABLE_PREFIX + variable);
  const changes = preview.changes.filter(({ key }) => !unchanged.includes(key));
  const added = Object.fromEntries(kept.map(({ variable }) => [variable, "true"]));
  return { ...release, request: { ...request, env: { ...env, ...added } }, preview: { ...preview, changes } };
}

/**
 * Returns a copy of the role in which a flag such as `--public` is renamed to `--no-public` if `env` turns it off. The
 * change summary needs this to name the right flag, because a preview hides the values of variables.
 */
export function withGivenFlags(role: RoleEntry, env: Readonly<Record<string, string>>): RoleEntry {
  const options = (role.options ?? []).map((one) =>
    one.loss && env[one.variable] === "false" ? { ...one, flags: negatedFlag(one) } : one
  );
  return { ...role, options };
}

/**
 * Throws if a role's deploy omits a flag such as `--public` that is enabled on some node. The flag is not carried over
 * automatically, because it depends on other options, and `--spread` would enable it on all nodes.
 */
function assertNoLoss({ preview, nodePreviews }: PreviewedRelease, omitted: readonly RoleOption[]): void {
  const { service } = preview;
  const lost = omitted.find(({ variable, loss }) => loss && preview.turnsOff?.includes(variable));
  if (lost === undefined) return;
  const nodes = [...nodePreviews ?? []].filter(([, one]) => one.turnsOff?.includes(lost.variable)).map(([node]) =>
    node
  );
  const where = nodes.length === 0 ? "" : ` on ${nameList(nodes)}`;
  throw new CellError(
    "FAILED_PRECONDITION",
    `${service} runs with ${lost.flags}${where}. This deploy replaces all its options, and would ${lost.loss}. ` +
      `Repeat ${lost.flags} and the options that belong to it, or add ${negatedFlag(lost)}. ` +
      "Options apply to every node of a deploy. For a single public node, see `cell help guide https`.",
  );
}

/**
 * Whether the change is the placeholder `env.*`. A preview lists it instead of single variables if the node may not
 * read the service's variables.
 */
function isUnreadable({ key }: DeployChange): boolean {
  return key === `${VARIABLE_PREFIX}*`;
}
