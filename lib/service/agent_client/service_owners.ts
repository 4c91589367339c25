/**
 * A deploy of a whole application records its services in the cluster. A service without such a record belongs to the
 * application that its package names, because it may have been deployed alone, and to a single node.
 */
import type { PackagedApp } from "../agent_api/mod.ts";
import { answeringMembers, askNodes } from "./ask_nodes.ts";
import type { AgentClient } from "./connect_to_agent.ts";

/** A deployed service, and its application as APP or APP/STAGE. */
export interface ServiceOwner extends Pick<PackagedApp, "service" | "app"> {
  /** Set if the service is not deployed yet, and only its secrets wait. */
  readonly isWaiting?: true;
}

/** Returns the owners of the deployed ones among `services`, or of all deployed services. */
export async function serviceOwners(agent: AgentClient, services?: readonly string[]): Promise<ServiceOwner[]> {
  const members = (await agent.appMembers())
    .filter(({ service, isKept }) => isKept && (services?.includes(service) ?? true));
  const isUnrecorded = (service: string): boolean => !members.some((member) => member.service === service);
  const packaged = await packagedApps(agent, services?.filter(isUnrecorded));
  return [...members, ...packaged.filter(({ service }) => isUnrecorded(service))];
}

/** Like `serviceOwners`, but a name also belongs to the application whose secrets wait for it on the agent's node. */
export async function nameOwners(agent: AgentClient, services: readonly string[]): Promise<ServiceOwner[]> {
  const owners = await serviceOwners(agent, services);
  const free = services.filter((service) => !owners.some((owner) => owner.service === service));
  const waiting = await Promise.all(free.map(async (service): Promise<ServiceOwner[]> => {
    const app = await agent.waitingApp(service);
    return app ? [{ service, app, isWaiting: true }] : [];
  }));
  return [...owners, ...waiting.flat()];
}

/** Asks the nodes that run `services`, or all nodes, for `AppsApi.packagedApps`. A silent node adds none. */
export async function packagedApps(agent: AgentClient, services: string[] | undefined): Promise<PackagedApp[]> {
  if (services?.length === 0) return [];
  const here = await agent.packagedApps(services);
  const missing = services?.filter((service) => !here.some((one) => one.service === service));
  const places = missing && await Promise.all(missing.map((service) => agent.whereabouts(service)));
  const nodes = places?.flatMap(({ deployedOn }) => deployedOn);
  if (nodes?.length === 0) return here;
  const others = answeringMembers(await agent.members())
    .filter(({ isSelf, name }) => !isSelf && (nodes?.includes(name) ?? true));
  const elsewhere = (await askNodes(others, (other) => other.packagedApps(missing))).flatMap(({ value }) =>
    value ?? []
  );
  return [...new Map([...elsewhere, ...here].map((one) => [one.service, one])).values()];
}

/** Returns APP of APP/STAGE. */
export function withoutStage(app: string): string {
  return app.split("/")[0]!;
}

/** The sentence that names a service's owner. */
export function ownerText({ service, app, isWaiting }: ServiceOwner): string {
  return isWaiting
    ? `the application ${app} has set secrets for its own ${service} (see cell secret ls ${service})`
    : `${service} belongs to the application ${app}`;
}
