import { counted, onNode, onOption } from "../../lib/base/mod.ts";
import type { DeployEvent } from "../../lib/deploy/model/mod.ts";
import { arrivalText, onNodesText, takeoverText, upText } from "../../lib/deploy/rollout/mod.ts";
import type { Style } from "../terminal/color.ts";

/** Says what a node did with a request, if that differs from what the command's name suggests. */
export function nodeAcceptedLines({ answer, mode, options }: DeployEvent<"node-accepted">): string[] {
  const { service, release, action } = answer;
  const { detach, canary, on } = options;
  const later = detach
    ? `; see cell status${onOption(on)}, cell logs ${on === undefined ? "" : `${on}/`}${service}`
    : "";
  switch (action) {
    case "swapping": {
      const what = mode === "swap" ? `: release ${release}` : ` is deployed already: this is release ${release}, which`;
      return [`${service}${what} ${takeoverText(options)}${later}`];
    }
    case "configured":
      return [`${service} has this code already: release ${release} gets its new settings${later}`];
    case "unchanged":
      return [`${service} has this code and these settings already: release ${release}${later}`];
    case "created":
      return [
        ...noCanaryLines(service, canary),
        ...detach ? [`${service} is being started: release ${release}${later}`] : [],
      ];
  }
}

/** Says what the cluster did with a request. */
export function clusterAcceptedLines({ answer, request }: DeployEvent<"cluster-accepted">): string[] {
  const { service, release, action } = answer;
  switch (action) {
    case "swapping":
      return [`${service}: release ${release} ${arrivalText(request)}`];
    case "configured":
      return [`${service} has this code already: release ${release} gets its new settings`];
    case "unchanged":
      return [`${service} has this code and these settings already`];
    case "created":
      return noCanaryLines(service, request.canary);
  }
}

function noCanaryLines(service: string, canary: number | undefined): string[] {
  return canary === undefined ? [] : [`${service} has no release yet, so this one is not a canary`];
}

/** Formats the result of a deploy on the node `on`, or on this node. */
export function upOnNodeLine(
  { answer, up, isCrashing }: DeployEvent<"up-on-node">,
  on: string | undefined,
  style: Style,
): string {
  if (isCrashing) return `${answer.service} has release ${answer.release}${onNode(on)}, and keeps crashing`;
  const facts = `release ${answer.release}, ${counted(up, "instance")} up, species ${answer.species}`;
  return `${style.bold(style.green(answer.service))} is deployed${onNode(on)}: ${facts}`;
}

/** Formats the result of a service's deploy, followed by the older species that go on beside it. */
export function upInClusterLines(
  { answer: { service, release, species }, kept, isCrashing }: DeployEvent<"up-in-cluster">,
  on: string | undefined,
  style: Style,
): string[] {
  const where = onNodesText(kept, on);
  if (isCrashing) return [`${service} has release ${release}${where}, and keeps crashing`];
  if (kept.isStopped) return [`${service} is deployed: release ${release}, stopped. cell restart ${service} starts it`];
  return [
    `${style.bold(style.green(service))} is deployed${where}: release ${release}, ${upText(kept)}, species ${species}`,
    ...(kept.oldSpecies ?? []).map((old) => besideLine(service, old.release, old.species, undefined)),
  ];
}

/** Names the releases that go on beside a new one, with the command that ends each. */
export function besideLines({ outcome, beside }: DeployEvent<"node-outcome">, on: string | undefined): string[] {
  return beside.map(({ number, species }) => besideLine(outcome.service, number, species, on));
}

function besideLine(service: string, release: number, species: string, on: string | undefined): string {
  const end = `cell rm ${service} --species ${species}${onOption(on)}`;
  return `release ${release} goes on beside it, for the callers of its own types. To end it: ${end}`;
}
