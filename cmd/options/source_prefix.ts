import { type AppNames, prefixedName } from "../../lib/base/mod.ts";
import { appVariables, currentStage, NUCLEUS, ownApp, ownerOf, recordedPrefix } from "../../lib/host/home/mod.ts";
import { appAround } from "../../lib/project/app/mod.ts";
import { connectToAgent, serviceOwners } from "../../lib/service/agent_client/mod.ts";

/**
 * Makes the short names in a source mean the deployed services of its application, and never those of another one. A
 * name stays short if `cell run` or `cell dev` serves it, or if this process will serve it as `ownName`.
 */
export async function enterPrefixOf(source: string, ownName?: string): Promise<void> {
  const app = ownApp() === undefined ? appAround(source) : undefined;
  if (!app?.prefixed.length) return;
  const prefixed = currentStage() === undefined ? await namesToPrefix(app, ownName) : app.prefixed;
  Object.assign(process.env, appVariables({ name: app.name, prefixed }));
}

async function namesToPrefix(app: AppNames, ownName: string | undefined): Promise<string[]> {
  const isServed = (service: string): boolean => ownerOf({ service, number: undefined }) !== undefined;
  const names = app.prefixed.filter((name) => name !== ownName && !isServed(name));
  if (!isServed(NUCLEUS)) return names.filter((name) => recordedPrefix(prefixedName(name, app)) !== undefined);
  await using agent = await connectToAgent();
  const owners = await serviceOwners(agent, names.flatMap((name) => [name, prefixedName(name, app)]));
  return names.filter((name) =>
    owners.some((owner) => owner.service === (owner.app === app.name ? prefixedName(name, app) : name))
  );
}
