/** Recognizes an application without `[app] name` in a checkout whose folder has another name, as on a build server. */
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { CellError, tolerating } from "../../base/mod.ts";
import { type App, appFolderAround, readApp } from "../../project/app/mod.ts";
import { programSettings, serviceIdentity } from "../../package/mod.ts";
import {
  type AgentClient,
  nameOwners,
  ownerText,
  serviceOwners,
  withoutStage,
} from "../../service/agent_client/mod.ts";
import { type Context, type Release, report } from "../model/mod.ts";
import { gitOutput } from "../rollout/mod.ts";

/** Gives the release of a single source to the service's owner, if the source lies in another checkout of that owner. */
export async function withRecognizedApp(context: Context, release: Release): Promise<Release> {
  const { agent } = context;
  const { source, name, stage, app } = release;
  if (typeof source !== "string" || app === undefined || app.prefixed.length > 0) return release;
  const checkout = tolerating(CellError, () => readApp(appFolderAround(source)!));
  if (checkout === undefined || checkout.isNamed) return release;
  const [deployed] = await nameOwners(agent, [serviceIdentity(source, name, stage).name]);
  if (deployed === undefined) return release;
  const owner = withoutStage(deployed.app);
  if (owner === app.name) return release;
  const isSame = await repositoryName(checkout.folder) === owner || await resembles(agent, checkout, owner);
  if (!isSame) return release;
  const guess = "This folder is taken for a checkout of it. To decide that yourself, write [app] name";
  report(context, "owned-by-app", deployed.service, `${ownerText(deployed)}. ${guess}`);
  return { ...release, app: { ...app, name: owner } };
}

/** Whether a checkout shares a host with the deployed application `app`. If neither has hosts, their services decide. */
async function resembles(agent: AgentClient, { services }: App, app: string): Promise<boolean> {
  const members = (await serviceOwners(agent)).flatMap((one) => one.app === app ? [one.service] : []);
  const deployedHosts = (await agent.sites()).flatMap(({ service, hosts, path }) =>
    members.includes(service) ? hosts.map((host) => host + path) : []
  );
  const ownHosts = services.flatMap(({ config }) => programSettings(config).http ?? [])
    .flatMap(({ hosts, path }) => hosts.map((host) => host + path));
  if (deployedHosts.length + ownHosts.length > 0) return ownHosts.some((host) => deployedHosts.includes(host));
  // Unrelated applications often share one name, such as `web`.
  return members.length > 1 && Bun.deepEquals(members.sort(), services.map(({ name }) => name).sort());
}

/** The name of the repository that `folder` is a clone of. */
async function repositoryName(folder: string): Promise<string | undefined> {
  const url = existsSync(join(folder, ".git")) ? await gitOutput(folder, ["config", "remote.origin.url"]) : undefined;
  return url && basename(url.trim().replaceAll(":", "/").replace(/\/?\.git\/?$/, "")).toLowerCase();
}
