import { type Container, DNS_PORT, NAME_SERVER, type NameSources } from "../../image/container/mod.ts";
import { forwardTo, listenDns, type Question, RCODE, type Reply, TYPE } from "../../net/dns/mod.ts";

/** Gives a container a name server that knows the services of `uses`. nginx and HAProxy never read /etc/hosts. */
export async function serveUsedNames(container: Container): Promise<void> {
  // The kernel's NAT would track each connection of the container, so only a program that needs the port gets it.
  const needsPort = [...container.exposedPorts, ...container.ownPorts].includes(DNS_PORT);
  const port = await serveNames(container.nameSources, needsPort ? 0 : DNS_PORT);
  if (needsPort) container.leadToWorker({ names: port });
}

/** Starts the name server of a container. Resolves to its port at `NAME_SERVER`. */
export async function serveNames({ hosts, outbound }: NameSources, port = 0): Promise<number> {
  const resolve = (question: Question): Reply | undefined =>
    replyFrom(hosts, question) ?? (outbound === undefined ? { rcode: RCODE.NXDOMAIN } : undefined);
  return (await listenDns({ host: NAME_SERVER, port }, resolve, { forward: outbound && forwardTo(outbound) })).port;
}

/** Undefined for a name that is not among `hosts`. */
function replyFrom(hosts: NameSources["hosts"], { name, type }: Question): Reply | undefined {
  const address = hosts.get(name.join(".").toLowerCase());
  if (address === undefined) return undefined;
  const answers = type === TYPE.A || type === TYPE.ANY ? [{ type: "A" as const, address }] : [];
  return { rcode: RCODE.NOERROR, answers, isRecursive: true };
}
