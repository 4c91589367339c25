import type { NucleusClient } from "../../lib/service/agent_client/mod.ts";
import { warn } from "../terminal/warn.ts";

/** Says if a service has lost ports by its last change, or was started again so that it has them. */
export async function warnOfPorts(nucleus: NucleusClient, service: string): Promise<void> {
  // An agent of an earlier version has no such method. And a release that went well does not fail for want of news.
  const news = await nucleus.portNews(service).catch(() => null);
  if (news !== null) warn([`${service}: ${news}`]);
}
