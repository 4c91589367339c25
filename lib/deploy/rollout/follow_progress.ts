import { CellError, maskInstanceNumbers, onOption } from "../../base/mod.ts";
import type { DeployAnswer, Progress, ServiceStatus } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { type Context, report, TaskProgress } from "../model/mod.ts";

/**
 * Emits a service's progress until it reaches the requested state, and returns the last progress report.
 * Throws ABORTED if the change failed.
 */
export async function followProgress(context: Context, service: string): Promise<Progress | undefined> {
  using line = new TaskProgress(context);
  let last: Progress | undefined;
  for await (const progress of context.agent.follow(service)) {
    last = progress;
    if (progress.phase !== "settled") line.update(progressText(service, progress), progressKeyOf(progress));
  }

  return last;
}

/** One line of progress: `hello: starting, 1 of 3 up: hello@1 is up`. */
export function progressText(service: string, { phase, up, wanted, message }: Progress): string {
  const about = message === "" ? "" : `: ${message.replaceAll("\n", " ")}`;
  return `${service}: ${phase}, ${up} of ${wanted} up${about}`;
}

/** Returns the key that deduplicates progress lines, so that 30 instances that fail for one reason are logged once. */
function progressKeyOf({ phase, up, message }: Progress): string {
  return `${phase} ${up} ${maskInstanceNumbers(message)}`;
}

/** Follows the release until it settles. If it fails, the error also describes what still runs. */
export async function followRelease(
  context: Context,
  answer: DeployAnswer,
  on: string | undefined,
): Promise<Progress | undefined> {
  try {
    return await followProgress(context, answer.service);
  } catch (error) {
    const left = await whatIsLeft(context.agent, answer, on).catch(() => undefined);
    if (left !== undefined) report(context, "left-after-failure", answer.service, left);
    throw error;
  }
}

async function whatIsLeft(
  agent: AgentClient,
  { service, release }: DeployAnswer,
  on: string | undefined,
): Promise<string | undefined> {
  const { services } = await agent.status();
  const found = services.find(({ name }) => name === service);
  if (found?.releases.some(({ number, role }) => number === release && role === "candidate")) {
    return `${service}: the trial of release ${release} has not ended. See cell status${onOption(on)}`;
  }
  const active = found?.releases.filter(({ role }) => role === "active") ?? [];
  const latest = active.at(-1);
  if (latest === undefined) return undefined;
  if (active.some(({ number }) => number === release)) {
    if (found?.state === "up") return `${service}: release ${release} is up`;
    return `${service} stays deployed: deploy it again when that is fixed, or forget it with cell rm ${service}${
      onOption(on)
    }`;
  }
  const state = found?.state === "stopped" ? "stays stopped" : found?.state === "down" ? "is down" : "goes on";
  return `${service}: release ${release} is rolled back; release ${latest.number} ${state}`;
}

/**
 * Returns the service's other active releases, after a deploy has finished on a node. Throws ABORTED if the deployed
 * `release` is not active, because another deploy has replaced it.
 */
export async function othersBeside(
  agent: AgentClient,
  { service, release }: DeployAnswer,
): Promise<ServiceStatus["releases"]> {
  const { services } = await agent.status();
  const active = services.find(({ name }) => name === service)?.releases.filter(({ role }) => role === "active") ?? [];
  const others = active.filter(({ number }) => number !== release);
  if (others.length < active.length) return others;
  const successor = active.at(-1);
  const found = successor === undefined
    ? "the service was removed meanwhile"
    : `release ${successor.number}, deployed meanwhile, has taken its place`;
  throw new CellError("ABORTED", `deploying release ${release} of ${service}: ${found}`);
}
