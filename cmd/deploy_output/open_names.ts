import { isLocalName, nameList } from "../../lib/base/mod.ts";
import type { HttpSite } from "../../lib/service/agent_api/mod.ts";

/** The endings that home and office networks use, although no standard reserves them (RFC 6762, appendix G). */
const CUSTOMARY_LOCAL_NAME = /\.(?:lan|home|corp|intranet|private|localdomain)$/;

/** Warns of each site whose name looks private, although the public nodes serve it to anybody who sends that Host. */
export function openNameWarnings(sites: readonly HttpSite[], publicNodes: readonly string[]): string[] {
  const warnings = sites.flatMap(({ service, hosts, allowFrom }) => {
    const names = hosts.filter((host) => isLocalName(host) || CUSTOMARY_LOCAL_NAME.test(host));
    if (names.length === 0 || allowFrom !== undefined) return [];
    return `${service}: anybody who reaches the public gateway on ${nameList(publicNodes)} can ask it for ` +
      `${nameList(names)}. To keep the site private, write below [cell.http]: allow_from = ["192.168.0.0/16"]`;
  });
  return [...new Set(warnings)];
}
