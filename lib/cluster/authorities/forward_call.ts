import { AGENT_SCHEMA, agentCalls, type AgentMethods, type Member } from "../../service/agent_api/mod.ts";
import { tunnelLink } from "../../net/mod.ts";
import {
  answerWithin,
  CellError,
  certainlyNotStarted,
  type Code,
  notStartedError,
  ONLY_IF_GONE,
  pathTimeoutMs,
  SECOND,
  toCellError,
} from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import type { AuthorityNetwork } from "./dependencies.ts";
import { agentPeer } from "../peer_api/mod.ts";

/**
 * The timeout of one call to an authority. It allows for a promotion, which queries all members and can take seconds.
 */
const CALL_MS_MAX = 25 * SECOND;
/** How long to wait for the error that explains why a tunnel closed. */
const END_MS_MAX = 1 * SECOND;
/** The error codes after which the next authority is tried. They mean that the previous authority changed nothing. */
const NEXT_AUTHORITY: ReadonlySet<Code> = new Set(["PERMISSION_DENIED", "FAILED_PRECONDITION"]);

/** A call at an authority's agent. */
export type AuthorityCall<T> = (agent: AgentMethods, authority: Member) => Promise<T>;

/**
 * Runs `call` on the first of `authorities` that answers and permits it. Authorities behind NAT are tried last, because
 * a machine that joins with their token could not reach them. Throws FAILED_PRECONDITION with each authority's reason,
 * or rethrows the call's error if any other authority would give the same error.
 */
export async function forwardCall<T>(
  what: string,
  network: AuthorityNetwork,
  authorities: readonly Member[],
  call: AuthorityCall<T>,
): Promise<T> {
  const reasons: string[] = [];
  const silent: string[] = [];
  const isHidden = ({ id }: Member) => network.remoteNodes.relaysOf(id).length > 0;
  for (const group of [authorities.filter((one) => !isHidden(one)), authorities.filter(isHidden)]) {
    // Probe in parallel: gossip still lists an authority that has just died, and waiting for it would delay the call.
    const probes = new Map(group.map((authority) => [authority, probe(network, authority)]));
    while (probes.size > 0) {
      const { authority, failure } = await Promise.race(probes.values());
      probes.delete(authority);
      try {
        if (failure === undefined) return await callAt(network, authority, call);
        silent.push(authority.name);
      } catch (thrown) {
        const error = toCellError(thrown);
        const { waitsFor } = (error.data ?? {}) as { waitsFor?: unknown };
        const isUnsent = error.code === "UNAVAILABLE" && certainlyNotStarted(error);
        if (waitsFor !== undefined || !(isUnsent || NEXT_AUTHORITY.has(error.code))) throw error;
        reasons.push(reasonOf(network, authority, error));
      }
    }
  }
  throw new CellError(
    "FAILED_PRECONDITION",
    `${what}: this node is not an authority, and ${withoutAuthority(reasons, silent)}`,
  );
}

/** Runs `call` on all `authorities`. Returns their answers, and the names of the authorities that failed or refused. */
export async function askAll<T>(
  network: AuthorityNetwork,
  authorities: readonly Member[],
  call: AuthorityCall<T>,
): Promise<{ readonly answers: T[]; readonly unasked: string[] }> {
  const outcomes = await Promise.allSettled(authorities.map(async (authority) => {
    await network.remoteNodes.agentOf(authority.id).probe();
    return await callAt(network, authority, call);
  }));
  return {
    answers: outcomes.flatMap((outcome) => outcome.status === "fulfilled" ? [outcome.value] : []),
    unasked: authorities.filter((_, index) => outcomes[index]!.status === "rejected").map(({ name }) => name),
  };
}

async function probe(network: AuthorityNetwork, authority: Member): Promise<{ authority: Member; failure?: unknown }> {
  try {
    await network.remoteNodes.agentOf(authority.id).probe();
    return { authority };
  } catch (failure) {
    return { authority, failure };
  }
}

async function callAt<T>(network: AuthorityNetwork, authority: Member, call: AuthorityCall<T>): Promise<T> {
  const peer = agentPeer(network.identity.clusterId, authority.id, authority.name);
  const { link, ended } = tunnelLink(
    (bytes) => network.remoteNodes.agentOf(authority.id).agent(bytes),
    peer,
    authority.slowRttMs,
  );
  const timeoutMs = pathTimeoutMs(CALL_MS_MAX, "call", authority.slowRttMs);
  await using client = createClient(link, { schema: AGENT_SCHEMA, service: NUCLEUS, timeoutMs });
  await client.hello().catch(async (error: unknown) => {
    // Prefer the tunnel's error, which is more informative than "connection closed".
    const { code, message } = toCellError(await answerWithin(ended, END_MS_MAX) ?? error);
    throw notStartedError(code, message);
  });
  return await call(agentCalls<AgentMethods>(AGENT_SCHEMA, client), authority);
}

function reasonOf(network: AuthorityNetwork, { name }: Member, { code, message }: CellError): string {
  if (code !== "PERMISSION_DENIED") return `${name} did not do it: ${message.replace(/\.$/, "")}`;
  return `${name} does not have ${network.identity.name} among the managers in its node.toml: run the command there`;
}

function withoutAuthority(reasons: readonly string[], silent: readonly string[]): string {
  const each = [...reasons, ...silent.map((name) => `${name} does not answer`)].map((reason) => ` Node ${reason}.`);
  if (reasons.length > 0) return `no authority accepts its request.${each.join("")}`;
  return `no authority answers.${each.join("")} See cell members holders. ${ONLY_IF_GONE}, make this node one with ` +
    "cell members promote NODE --recovery FILE, or found a new cluster with cell leave and cell token create. See cell help guide membership.";
}
