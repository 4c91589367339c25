import { CellError, nameList } from "../../lib/base/mod.ts";
import type { SettleOptions } from "../../lib/deploy/model/mod.ts";
import { attribute, requireReleases } from "../../lib/deploy/rollout/mod.ts";
import type { SecretSetting } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, assertMayName } from "../../lib/service/agent_client/mod.ts";
import { confirmKeyChange } from "../data/key_change.ts";
import { printingContext, type PrintOptions } from "../deploy_output/print_event.ts";
import { showRelease } from "../deploy_output/show_release.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";

/**
 * Where a service's secrets are stored: in a release that the cluster manages, in a release on one node, or waiting for
 * the service's first release.
 */
export type Place = "cluster" | "node" | "waiting";

/**
 * Returns where a service's secrets are stored. Throws like `requireReleases`, unless secrets are
 * waiting for the service's first release.
 */
export async function placeOf(agent: AgentClient, service: string, on: string | undefined): Promise<Place> {
  const kept = await agent.kept(service);
  assertMayName(kept, on);
  if (kept !== null) return "cluster";
  return await requireReleases(agent, service, on).then(
    (): Place => "node",
    async (error: CellError): Promise<Place> => {
      if (error.code === "NOT_FOUND" && (await agent.secrets(service).catch(() => [])).length > 0) return "waiting";
      throw error;
    },
  );
}

/** Sets or removes secrets of a service in one release, and prints the outcome. */
export async function changeSecrets(
  agent: AgentClient,
  service: string,
  place: Place,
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
  const up = await showRelease(agent, answer, place !== "node", options);
  if (up === undefined) return;
  say(`${service}: ${what}${answer.action === "unchanged" ? " already" : ""}; release ${answer.release}, ${up}`);
}
