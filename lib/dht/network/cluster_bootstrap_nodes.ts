import { answerWithin, ANY_HOSTS, SECOND } from "../../base/mod.ts";
import { parseHostPort } from "../../host/home/mod.ts";
import type { Endpoint } from "../../rpc/routing/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import { chooseDirectory } from "../../service/mod.ts";
import type { CertificateSubject } from "../../service/network/mod.ts";
import type { Stats } from "../role_api.ts";

/**
 * The maximum number of the DHT role's other instances that are asked for their addresses. The farthest are preferred.
 */
const ASKED_MAX = 8;
const ANSWER_MS_MAX = 2 * SECOND;

/** Another instance of the DHT role, on this machine or in its cluster. */
export interface OtherRole {
  readonly stats: Stats;
  /** The host at which the instance was reached. An IPv6 address is in brackets. */
  readonly host: string;
}

/** The other instances of the role, on this machine and in its cluster, as far as they answer. */
export async function otherRoles(who: CertificateSubject): Promise<OtherRole[]> {
  const directory = chooseDirectory(who.service, "auto", who);
  try {
    const others = (await directory.list(who.service)).filter(({ id }) => id !== who.instance);
    const asked = others.toSorted((one, other) => other.distance - one.distance).slice(0, ASKED_MAX);
    const answers = asked.map((endpoint) =>
      answerWithin(ask(endpoint, who.service), ANSWER_MS_MAX).catch(() => undefined)
    );
    return (await Promise.all(answers)).filter((answer) => answer !== undefined);
  } finally {
    directory.close?.();
  }
}

/** HOST:PORT where the other instances of the role listen. */
export async function clusterBootstrapNodes(who: CertificateSubject): Promise<string[]> {
  return (await otherRoles(who)).filter(({ stats }) => !stats.is_read_only).flatMap(({ stats, host: reachedAt }) =>
    stats.sockets.map(({ listen }) => {
      const { host, port } = parseHostPort(listen)!;
      return ANY_HOSTS.has(host) ? `${reachedAt}:${port}` : listen;
    })
  );
}

async function ask(endpoint: Endpoint, service: string): Promise<OtherRole> {
  const link = await endpoint.dial(endpoint.distance === 0 ? "uds" : "auto");
  await using client = createClient(link, { service });
  const stats = await client.call("stats", []) as Stats;
  return { stats, host: link.peer.kind === "process" ? "127.0.0.1" : link.peer.address.replace(/:\d+$/, "") };
}
