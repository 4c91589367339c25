import { type CellError, nameList } from "../../lib/base/mod.ts";
import type { SettleOptions } from "../../lib/deploy/model/mod.ts";
import { attribute, requireService } from "../../lib/deploy/rollout/mod.ts";
import type { SecretSetting } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { confirmKeyChange } from "../data/key_change.ts";
import { printingContext, type PrintOptions, showRelease } from "../deploy_output/print_event.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";

/** Throws like `requireService`, unless secrets are waiting for the service's first release. */
export async function assertTakesSecrets(agent: AgentClient, service: string, on: string | undefined): Promise<void> {
  await requireService(agent, service, on).catch(async (error: CellError) => {
    if (error.code !== "NOT_FOUND" || (await agent.secrets(service).catch(() => [])).length === 0) throw error;
  });
}

/** Sets or removes secrets of a service in one release, and prints the outcome. */
export async function changeSecrets(
  agent: AgentClient,
  service: string,
  secrets: SecretSetting[],
  options: SettleOptions & PrintOptions & { readonly yes?: boolean },
): Promise<void> {
  await confirmKeyChange(agent, service, secrets, options.yes);
  const answer = await agent.setSecrets(service, secrets);
  await attribute(printingContext(agent), answer ?? { service });
  const isRemoved = secrets[0]!.value === null;
  const names = nameList(secrets.map((secret) => secret.name));
  const what = `${names} ${secrets.length === 1 ? "is" : "are"} ${isRemoved ? "removed" : "set"}`;
  if (answer === null) {
    if (options.json) return await printJson({ service, release: null });
    const wait = `; a first cell deploy ${options.on === undefined ? "from this node" : `--on ${options.on}`} ` +
      `within a week takes ${secrets.length === 1 ? "it" : "them"} along`;
    return say(`${service}: ${what}${isRemoved ? "" : wait}`);
  }
  const up = await showRelease(agent, answer, options);
  if (up === undefined) return;
  say(`${service}: ${what}${answer.action === "unchanged" ? " already" : ""}; release ${answer.release}, ${up}`);
}
