/** `cell secret` with a pattern of stages, as in `--stage 'pr-*'`. */
import { CellError, matchesStage, nameList, stagedName } from "../../lib/base/mod.ts";
import { askedApp } from "../../lib/deploy/app/mod.ts";
import { attribute } from "../../lib/deploy/rollout/mod.ts";
import type { SecretSetting, SecretStatus } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, serviceOwners, unlessOlder, withoutStage } from "../../lib/service/agent_client/mod.ts";
import type { AnyCommand } from "../command/command.ts";
import { confirmKeyChange } from "../data/key_change.ts";
import { printingContext, showRelease } from "../deploy_output/print_event.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import type { changeSecrets } from "./change_secrets.ts";

/** The value of `--stage`, if it is a pattern. */
export function stagePatternOf(command: AnyCommand): string | undefined {
  const { stage } = command.optsWithGlobals() as { stage?: string };
  return stage?.includes("*") ? stage : undefined;
}

/** Changes secrets for the later stages that match `pattern`, and rolls the change out to those that run. */
export async function changePatternSecrets(
  agent: AgentClient,
  service: string,
  pattern: string,
  secrets: SecretSetting[],
  { json, ...options }: Parameters<typeof changeSecrets>[3],
): Promise<void> {
  const owners = await serviceOwners(agent);
  const appOf = (name: string): string => withoutStage(owners.find((one) => one.service === name)?.app ?? service);
  const app = await agent.kept(service) === null ? await undeployedOwner(agent, service, pattern) : appOf(service);
  const running = (await agent.fleet()).services.filter(({ name, stage }) =>
    stage !== undefined && matchesStage(pattern, stage) && name === stagedName(service, stage) && appOf(name) === app
  );
  for (const { name } of running) await confirmKeyChange(agent, name, secrets, options.yes);
  await agent.setPatternSecrets(service, app, pattern, secrets);
  const isRemoved = secrets[0]!.value === null;
  const names = nameList(secrets.map(({ name }) => name));
  const outcome = isRemoved ? "removed for the stages" : "set for deploys through this node into the stages";
  say(`${service}: ${names} ${secrets.length === 1 ? "is" : "are"} ${outcome} ${pattern}`);
  for (const { name, stage } of running) {
    const answer = await agent.providePatternSecrets(name, `${app}/${stage}`);
    if (answer === null) {
      say(`${name}: unchanged. A stage's own secret wins, and then the longest pattern`);
      continue;
    }
    await attribute(printingContext(agent), answer);
    const up = await showRelease(agent, answer, options);
    if (up !== undefined) say(`${name}: release ${answer.release}, ${up}`);
  }
  if (json) await printJson({ service, pattern, services: running.map(({ name }) => name) });
}

/** The node's secrets for patterns, as those of services with names like `orders--pr-*`. */
export async function listPatternSecrets(agent: AgentClient): Promise<(SecretStatus & { service: string })[]> {
  const secrets = await unlessOlder(agent.patternSecrets()) ?? [];
  const node = secrets.length === 0 ? "" : (await agent.cluster()).node;
  return secrets.map(({ service, pattern, name, setAt }) => (
    { service: stagedName(service, pattern), name, setAt, setBy: node, readers: [node], exposedTo: [] }
  ));
}

/** The application of a service that production lacks: that of its earlier secrets, or of the working folder. */
async function undeployedOwner(agent: AgentClient, service: string, pattern: string): Promise<string> {
  const app = askedApp(undefined);
  if (app?.services.includes(service)) return app.name;
  const earlier = (await agent.patternSecrets()).find((one) => one.service === service && one.pattern === pattern);
  if (earlier !== undefined) return earlier.app;
  throw new CellError("NOT_FOUND", `production has no service ${service}. Run this in the folder of its application`);
}
