import { CLUSTER_SERVICES, MINUTE, nameList } from "../../base/mod.ts";
import type { Change } from "../../schema/mod.ts";
import type { DeployPreview, ServiceImports } from "../../service/agent_api/mod.ts";
import { type AgentClient, askNodes } from "../../service/agent_client/mod.ts";
import { type Context, report } from "../model/mod.ts";

/** A node may have to fetch packages before it knows their imports. */
const IMPORTS_MS_MAX = 10 * MINUTE;

/**
 * Returns the imports of all deployed services except `replaced`. Warns of running services whose imports no node
 * reports.
 */
export async function outsideImports(context: Context, replaced: readonly string[]): Promise<ServiceImports[]> {
  const { agent } = context;
  const others = (await agent.members()).filter(({ isSelf, state }) => !isSelf && state === "alive");
  const ask = (node: AgentClient): Promise<ServiceImports[]> => node.serviceImports();
  const [here, answers] = await Promise.all([ask(agent), askNodes(others, ask, IMPORTS_MS_MAX)]);
  const all = [...here, ...answers.flatMap(({ value }) => value ?? [])];
  const known = new Set([...replaced, ...CLUSTER_SERVICES, ...all.map(({ service }) => service)]);
  const unknown = new Set((await agent.discover()).map(({ service }) => service)).difference(known);
  if (unknown.size > 0) {
    const text = `the imports of ${nameList([...unknown].sort())} are not known, and were not checked`;
    report(context, "imports-unknown", undefined, text);
  }
  return all.filter(({ service }) => !replaced.includes(service));
}

/**
 * Returns the services that import from `callee`. With `changes`, returns only those whose imports the changes break.
 */
export function callersOf(
  callee: string,
  all: readonly ServiceImports[],
  changes?: readonly Pick<Change, "path" | "compatible">[],
): string[] {
  const isBroken = (name: string): boolean =>
    changes?.some(({ path, compatible }) =>
      !compatible && (name === "*" || name === "default" || `${path}.`.startsWith(`${name}.`))
    ) ?? true;
  const callers = all.filter(({ imports }) => Object.hasOwn(imports, callee) && imports[callee]!.some(isBroken));
  return [...new Set(callers.map(({ service }) => service))].sort();
}

/**
 * Returns a line if a rollback breaks deployed services other than `replaced`. A caller that was built against the earlier
 * types fits them, whatever the present release has added.
 */
export async function brokenCallers(
  context: Context,
  { service, breaks }: DeployPreview,
  replaced: readonly string[],
): Promise<string[]> {
  if (breaks === undefined) return [];
  const others = await outsideImports(context, replaced);
  const newer = others.filter(({ species }) => species?.[service] !== breaks.species);
  const callers = callersOf(service, newer, breaks.paths.map((path) => ({ path, compatible: false })));
  if (callers.length === 0) return [];
  return [`The earlier types of ${service} break the calls of ${nameList(callers)}. Roll callers back first`];
}
