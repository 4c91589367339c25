import { onOption } from "../../lib/base/mod.ts";
import type { DeployEvent } from "../../lib/deploy/model/mod.ts";
import { arrivalText, isOwn, onNodesText, upText } from "../../lib/deploy/rollout/mod.ts";
import type { Style } from "../terminal/color.ts";

/** Says what the agent did with a request. */
export function acceptedLines({ answer, request }: DeployEvent<"accepted">): string[] {
  const { service, release, action } = answer;
  switch (action) {
    case "swapping":
      return [`${service}: release ${release} ${arrivalText(request)}`];
    case "configured":
      return [`${service} has this code already: release ${release} gets its new settings`];
    case "unchanged":
      return [`${service} has this code and these settings already`];
    case "created":
      return request.canary === undefined ? [] : [`${service} has no release yet, so this one is not a canary`];
  }
}

/** Formats the result of a service's deploy, followed by the older species that go on beside it. */
export function upLines(
  { answer: { service, release, species }, kept, isCrashing }: DeployEvent<"up">,
  on: string | undefined,
  style: Style,
): string[] {
  const where = onNodesText(kept, on);
  const option = isOwn(kept) ? onOption(on) : "";
  if (isCrashing) return [`${service} has release ${release}${where}, and keeps crashing`];
  if (kept.isStopped) {
    return [`${service} is deployed: release ${release}, stopped. cell restart ${service}${option} starts it`];
  }
  return [
    `${style.bold(style.green(service))} is deployed${where}: release ${release}, ${upText(kept)}, species ${species}`,
    ...(kept.oldSpecies ?? []).map((old) =>
      `release ${old.release} goes on beside it, for the callers of its own types. ` +
      `To end it: cell rm ${service} --species ${old.species}${option}`
    ),
  ];
}
