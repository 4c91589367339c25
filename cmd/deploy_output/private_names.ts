import { nameList } from "../../lib/base/mod.ts";
import type { HttpSite } from "../../lib/service/agent_api/mod.ts";
import { isPrivateName } from "../../lib/service/http_settings/mod.ts";
import { say } from "../terminal/stderr.ts";

/** Names the hosts that the public ports keep from the internet, whose 404 would otherwise have no visible cause. */
export function sayPrivateNames(sites: readonly HttpSite[]): void {
  const names = sites.flatMap(({ hosts, allowFrom }) => allowFrom === undefined ? hosts.filter(isPrivateName) : []);
  if (names.length === 0) return;
  const hosts = nameList([...new Set(names)]);
  say(`Only private addresses reach ${hosts} at the public ports. [cell.http] allow_from changes that`);
}
