/** The options that close a role, such as `--tokens`. A deploy replaces all other options, and keeps these. */
import type { DeployChange } from "../../lib/service/agent_api/mod.ts";
import type { RoleEntry, RoleOption } from "../../lib/service/role/mod.ts";
import { negatedFlag } from "../options/role_options.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { type NodePreview, VARIABLE_PREFIX } from "./change_summary.ts";
import type { Prepared, Target } from "./pipeline.ts";

/** `target`, with each guard added to the request that the request does not mention and would turn off on some node. */
export function keepingGuards<Report>(
  target: Target<Prepared, Report>,
  { options = [] }: RoleEntry,
): Target<Prepared, Report> {
  let kept: readonly RoleOption[] = [];
  return {
    async preview(agent, prepared) {
      const { service, env } = prepared.request;
      const answers = await target.preview(agent, prepared);
      const omitted = options.filter(({ variable, guard }) => guard && env && !Object.hasOwn(env, variable));
      kept = omitted.filter(({ variable }) => answers.some(({ preview }) => preview?.turnsOff?.includes(variable)));
      for (const option of omitted) {
        const { flags } = option;
        if (kept.includes(option)) {
          say(`${service} keeps ${flags} of the release before. ${negatedFlag(option)} turns it off`);
        } else if (answers.some(({ preview }) => preview === undefined)) {
          warn([`if ${service} has ${flags}, it loses it: the agent is too old to tell. To keep it, give it again`]);
        }
      }
      return answers.map((answer) => withoutChangesOf(kept, answer));
    },
    apply(agent, prepared, changes) {
      if (kept.length === 0) return target.apply(agent, prepared, changes);
      const env = { ...prepared.request.env, ...Object.fromEntries(kept.map(({ variable }) => [variable, "true"])) };
      return target.apply(agent, { ...prepared, request: { ...prepared.request, env } }, changes);
    },
  };
}

function withoutChangesOf(kept: readonly RoleOption[], answer: NodePreview): NodePreview {
  const { preview } = answer;
  const isLeft = ({ key }: DeployChange): boolean => !kept.some(({ variable }) => key === VARIABLE_PREFIX + variable);
  return { ...answer, preview: preview && { ...preview, changes: preview.changes.filter(isLeft) } };
}
