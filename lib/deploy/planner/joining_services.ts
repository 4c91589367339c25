import { CellError, nameList } from "../../base/mod.ts";
import { claimedHosts, dataSettings, programSettings } from "../../package/mod.ts";
import { serviceOwners } from "../../service/agent_client/mod.ts";
import { deployedMembers, ownNameAdvice } from "../app/mod.ts";
import type { Context } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

/**
 * Refuses to take a service of no application over if it would lose all its hosts, or its `[cell.data]`. The two then
 * probably share only a name such as `web`, and the application would get the other's files and secrets.
 */
export async function checkJoining({ agent }: Context, { app, owner, services, options }: Draft): Promise<void> {
  if (app === undefined || owner === undefined || options.force) return;
  const own = deployedMembers(app.members);
  const joining = services.filter(({ action, built }) => action === "update" && !own.includes(built.service));
  if (joining.length === 0) return;
  const names = joining.map(({ built }) => built.service);
  const [sites, owners] = await Promise.all([agent.sites(), serviceOwners(agent, names)]);
  for (const { kept, built: { service, config } } of joining) {
    if (owners.some((one) => one.service === service)) continue;
    const claimed = claimedHosts(programSettings(config).http);
    const hosts = sites.flatMap((site) => site.service === service ? site.hosts : []);
    const losesHosts = hosts.length > 0 && !hosts.some((host) => claimed.includes(host));
    const losesData = kept?.copies !== undefined && dataSettings(config) === undefined;
    if (!losesHosts && !losesData) continue;
    throw new CellError(
      "ALREADY_EXISTS",
      `deploying ${app.name}: a service ${service} is already deployed, which ` +
        `${losesHosts ? `serves ${nameList(hosts)}` : "has [cell.data]"}, and yours does not. ` +
        `${ownNameAdvice(owner, service)}\nTo replace that service, and give yours its files and secrets, add --force`,
    );
  }
}
