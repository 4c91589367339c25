import { CellError, CLUSTER_SERVICES } from "../../base/mod.ts";
import type { Change } from "../../schema/mod.ts";
import type { NamedRelease, ServiceImports } from "../../service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../service/agent_client/mod.ts";
import type { PublishedRelease } from "../core/mod.ts";

/** A service that was deployed from files, and may call installed services. */
export interface DeployedCaller extends Pick<ServiceImports, "service" | "species"> {
  /** Absent if the agent cannot read the package. */
  readonly imports?: ServiceImports["imports"];
}

/** A return from a later release of an installed service to an earlier one. */
export interface Downgrade {
  /** The service's name on the node. */
  readonly name: string;
  readonly earlier: PublishedRelease;
  /** All of the author's releases of the service, oldest first. */
  readonly releases: readonly PublishedRelease[];
  /** The changes from the later release's schema to the earlier one's. */
  readonly changes: readonly Change[];
}

/**
 * Lists the services from files that may call a node's installed services, whether they run or not: the node's own,
 * the kept ones, and those of the other nodes that answer.
 */
export async function deployedCallers(agent: AgentClient): Promise<DeployedCaller[]> {
  const others = (await agent.members()).filter(({ isSelf, state }) => !isSelf && state === "alive");
  return (await Promise.all([callersAt(agent), ...others.map(({ id }) => callersOn(id))])).flat();
}

async function callersAt(agent: AgentClient): Promise<DeployedCaller[]> {
  const [present, known] = await Promise.all([agent.origins(), agent.serviceImports()]);
  const isUnknown = ({ name }: NamedRelease): boolean =>
    !CLUSTER_SERVICES.includes(name) && !known.some(({ service }) => service === name);
  const releases = known.flatMap((
    { beside = [], ...current },
  ) => [current, ...beside.map((one) => ({ service: current.service, ...one }))]);
  return [...releases, ...present.filter(isUnknown).map(({ name }) => ({ service: name }))]
    .filter(({ service }) => !present.some(({ name, origin }) => name === service && origin !== null));
}

async function callersOn(node: string): Promise<DeployedCaller[]> {
  try {
    await using agent = await connectToAgent({ node });
    return await callersAt(agent);
  } catch (error) {
    if (error instanceof CellError) return [];
    throw error;
  }
}

/** Whether a downgrade may break a method that a service imports. Unknown imports count as all methods. */
export function isBrokenBy({ imports, species = {} }: DeployedCaller, downgrade: Downgrade): boolean {
  const { name, changes } = downgrade;
  const isTyped = Object.hasOwn(species, name);
  if (isTyped && isLaterSpecies(species[name], downgrade) === false) return false;
  const listed = imports !== undefined && Object.hasOwn(imports, name) ? imports[name] : undefined;
  // A service has types without a list of methods if only its npm packages import them.
  const methods = listed ?? (imports === undefined || isTyped ? ["*"] : []);
  return changes.some(({ path, compatible }) =>
    !compatible &&
    methods.some((method) => method === "*" || method === "default" || `${path}.`.startsWith(`${method}.`))
  );
}

/** Whether a species first appeared after the earlier release; undefined if no release has it. */
export function isLaterSpecies(species: string | undefined, { earlier, releases }: Downgrade): boolean | undefined {
  const first = releases.find((one) => one.species === species);
  return first && first.release > earlier.release;
}
