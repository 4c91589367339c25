import { SECOND } from "../../base/mod.ts";
import { type AgentClient, answeringMembers, askNodes } from "../../service/agent_client/mod.ts";
import { findFiles } from "../app/mod.ts";
import type { Retained } from "./choose_origin.ts";

/** Longer than an agent waits for a package. */
const ANSWER_MS_MAX = 5 * SECOND;

/**
 * Has all nodes retain the generated secrets of which `services` have the last copies. Returns their names; no node
 * that answers can read the `lost` ones.
 */
export async function retainSecrets(
  agent: AgentClient,
  services: readonly string[],
): Promise<{ retained: string[]; lost: string[] }> {
  const last = new Map<string, string[]>();
  for (const service of services) {
    const names = await agent.secretsLostWith(service, [...services]);
    if (names.length > 0) last.set(service, names);
  }
  const files = await findFiles(agent, [...last.keys()]);
  const stored: string[] = [];
  // If the values differ, that of a service with files comes last, and so stays.
  for (const service of [...last.keys()].sort((a, b) => Number(files.has(a)) - Number(files.has(b)))) {
    stored.push(...(await namesOnNodes(agent, (node) => node.retainSecrets(service))).keys());
  }
  const names = [...new Set([...last.values()].flat())];
  return {
    retained: names.filter((name) => stored.includes(name)),
    lost: names.filter((name) => !stored.includes(name)),
  };
}

/** Asks all nodes for the retained secrets of an application. */
export function findRetained(agent: AgentClient, app: string): Promise<Map<string, Retained>> {
  return namesOnNodes(agent, (node) => node.retainedSecrets(app));
}

async function namesOnNodes(
  agent: AgentClient,
  ask: (node: AgentClient) => Promise<string[]>,
): Promise<Map<string, Retained>> {
  const others = answeringMembers(await agent.members()).filter(({ isSelf }) => !isSelf);
  const [here, answers] = await Promise.all([ask(agent), askNodes(others, ask, ANSWER_MS_MAX)]);
  return new Map<string, Retained>([
    ...answers.flatMap(({ member, value = [] }) => value.map((name) => [name, { node: member.name }] as const)),
    ...here.map((name) => [name, {}] as const),
  ]);
}
