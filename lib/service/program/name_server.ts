import { NAME_SERVER, type NameSources } from "../../image/container/mod.ts";
import { forwardTo, listenDns, type Question, RCODE, type Reply, TYPE } from "../../net/dns/mod.ts";

/** Starts the name server of a container in a shared network. Resolves to its port at `NAME_SERVER`. */
export async function serveNames({ hosts, outbound }: NameSources): Promise<number> {
  const resolve = (question: Question): Reply | undefined =>
    replyFrom(hosts, question) ?? (outbound === undefined ? { rcode: RCODE.NXDOMAIN } : undefined);
  const { port } = await listenDns({ host: NAME_SERVER, port: 0 }, resolve, outbound && forwardTo(outbound));
  return port;
}

/** Undefined for a name that is not among `hosts`. */
function replyFrom(hosts: NameSources["hosts"], { name, type }: Question): Reply | undefined {
  const address = hosts.get(name.join(".").toLowerCase());
  if (address === undefined) return undefined;
  const answers = type === TYPE.A || type === TYPE.ANY ? [{ type: "A" as const, address }] : [];
  return { rcode: RCODE.NOERROR, answers, isRecursive: true };
}
