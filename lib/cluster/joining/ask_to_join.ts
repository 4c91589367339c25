import { CellError, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import {
  type AdoptedIdentity,
  CLOCK_TOLERANCE_MS,
  createKeyPair,
  createNodeRequest,
  fingerprintOf,
  type JoinToken,
  type KeyPair,
  NodeIdentity,
} from "../../net/identity/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import type { Link } from "../../net/mod.ts";
import { isNumbered, numbered } from "./numbered_node_name.ts";
import { JOIN_SCHEMA, type JoinAnswer, KNOWS_ROOTS } from "../peer_api/mod.ts";

/** For everything that is asked of a node that answers. */
const ANSWER_MS_MAX = 10 * SECOND;

/** Who finds so many names taken gives up. */
const NAMES_MAX = 32;

/** How a machine that is nobody yet finds those that may let it in. */
export interface JoinDialer {
  /** Connects to a node that must be of the cluster with this fingerprint, and `node` if one is named. */
  dial(address: string, fingerprint: Uint8Array, signal: AbortSignal, node?: string): Promise<Link>;
  /** HOST:PORT of nodes on the LAN that know the token; empty after a while. */
  seek(token: JoinToken): Promise<string[]>;
}

/** The identity, keys and contacts of a machine that joined. */
export interface Joined {
  readonly identity: AdoptedIdentity;
  readonly gossipKeys: Uint8Array;
  /** HOST:PORT of nodes that gossip. */
  readonly contacts: readonly string[];
}

/** The machine that wants to join, and where it asks. */
export interface JoinAttempt {
  readonly token: JoinToken;
  /** HOST:PORT that is asked instead of the token's and the LAN. */
  readonly address: string | undefined;
  /** The node's name. */
  readonly name: string;
  /** Whether somebody chose it. Else the node takes the next one that is free. @default true */
  readonly isChosen?: boolean;
  /** The key that is to be certified again. @default a new one */
  readonly key?: KeyPair | undefined;
  /** Gives up looking for somebody, with its reason. */
  readonly signal: AbortSignal;
}

/**
 * Makes a key unless it has one, asks a node of the cluster to certify it, and checks what that gives against the token. The addresses of
 * the token are asked one after the other: whoever is asked may take a use of it. Where none answers, the LAN is.
 *
 * Throws UNAVAILABLE with what became of each address, UNAUTHENTICATED when a node answered at one and either side does
 * not take the other for what it says it is, FAILED_PRECONDITION when this machine's clock is not the cluster's, what the one
 * that answered says against it, and the reason of `signal`.
 */
export async function askToJoin(attempt: JoinAttempt, dialer: JoinDialer): Promise<Joined> {
  const { token, address, signal } = attempt;
  const sought = address === undefined ? dialer.seek(token) : Promise.resolve([]);
  const failures: CellError[] = [];
  const tried = new Set<string>();
  for (const candidates of [Promise.resolve(address === undefined ? token.addresses : [address]), sought]) {
    for (const candidate of await candidates) {
      if (tried.has(candidate)) continue;
      tried.add(candidate);
      signal.throwIfAborted();
      const link = await dialOrTell(() => dialer.dial(candidate, token.fingerprint, signal, token.node), failures);
      // The node that is asked takes a use of the token, so its answer is waited for even after `signal`.
      if (link !== undefined) return await ask(link, attempt);
    }
  }
  signal.throwIfAborted();
  throw nobody(failures, address === undefined);
}

/** Why nobody has let this machine in. Where somebody answered, what is wrong there is what to look at, and comes first. */
function nobody(failures: readonly CellError[], isLanAsked: boolean): CellError {
  const isRefusal = ({ code }: CellError) => code === "UNAUTHENTICATED";
  const [refusals, others] = [failures.filter(isRefusal), failures.filter((error) => !isRefusal(error))];
  const asked = [...refusals, ...others].map(({ message }) => withoutStop(message));
  if (refusals.length > 0) return new CellError("UNAUTHENTICATED", `joining: ${asked.join("; ")}.`);
  const lan = isLanAsked ? ["no node of the cluster answers on the LAN"] : [];
  const what = [...(asked.length === 0 ? ["the token has no address"] : asked), ...lan].join("; ");
  const advice = "Does cell up run there, and do its ports let this machine through?";
  const other = isLanAsked ? " Try cell join TOKEN HOST:PORT." : "";
  return new CellError("UNAVAILABLE", `joining: ${what}. ${advice}${other}`, { retryable: true });
}

function withoutStop(message: string): string {
  return message.replace(/[.;,\s]+$/, "");
}

async function dialOrTell(dial: () => Promise<Link>, failures: CellError[]): Promise<Link | undefined> {
  try {
    return await dial();
  } catch (thrown) {
    // Somebody else may have an address of the token by now; the cluster may still be found at another one.
    failures.push(toCellError(thrown));
    return undefined;
  }
}

async function ask(link: Link, attempt: JoinAttempt): Promise<Joined> {
  const { token, token: { fingerprint }, name, isChosen = true, key = createKeyPair() } = attempt;
  const client = createClient(link, { schema: JOIN_SCHEMA, service: "the cluster", timeoutMs: ANSWER_MS_MAX });
  try {
    const askWith = (secret: Uint8Array, name: string) =>
      client.call("join", [{ secret, request: createNodeRequest(key, name) }]) as Promise<JoinAnswer>;
    const marked = Uint8Array.of(...token.secret, KNOWS_ROOTS);
    let secret = token.node === undefined ? token.secret : marked;
    const askAs = (name: string) =>
      askWith(secret, name).catch((error: unknown) => {
        // The token was made before the first promotion.
        const { needsRoots } = (toCellError(error).data ?? {}) as { needsRoots?: unknown };
        if (needsRoots !== true || secret === marked) throw error;
        return askWith(secret = marked, name);
      });
    const answer = isChosen ? await askAs(name) : await askAsNext(name, askAs);
    const { certificate: certificatePem, authority: authorityPem, gossipKeys, contacts } = answer;
    const { trust, certificate } = new NodeIdentity(key, certificatePem, authorityPem);
    if (Buffer.compare(fingerprintOf(trust.caCertificate.publicKey), fingerprint) !== 0) {
      throw new CellError(
        "UNAUTHENTICATED",
        "joining: the certificate is another cluster's than the token's. Do not join.",
      );
    }
    // It was made a moment ago, and dated back.
    assertSameTime(Date.now(), certificate.notBeforeMs + CLOCK_TOLERANCE_MS);
    return { identity: { key, certificatePem, authorityPem }, gossipKeys: new Uint8Array(gossipKeys), contacts };
  } finally {
    await client.close();
  }
}

/** Asks with a name, and while that is taken with the next one. */
async function askAsNext<Answer>(name: string, ask: (name: string) => Promise<Answer>): Promise<Answer> {
  for (let called = name, number = 2;; number++) {
    try {
      return await ask(called);
    } catch (error) {
      const { code, data } = toCellError(error);
      if (code !== "ALREADY_EXISTS" || number > NAMES_MAX) throw error;
      // A node of an earlier version does not say which one is free.
      const free = (data as { free?: unknown } | undefined)?.free;
      called = typeof free === "string" && isNumbered(free, name) ? free : numbered(name, number);
    }
  }
}

/** Throws for a clock with which nobody in the cluster would hear this machine. */
function assertSameTime(nowMs: number, theirMs: number): void {
  const aheadMs = nowMs - theirMs;
  if (Math.abs(aheadMs) <= CLOCK_TOLERANCE_MS) return;
  const minutes = Math.round(Math.abs(aheadMs) / MINUTE);
  throw new CellError(
    "FAILED_PRECONDITION",
    `joining: this machine's clock is ${minutes} min ${aheadMs > 0 ? "ahead of" : "behind"} the cluster's, and ` +
      `${
        CLOCK_TOLERANCE_MS / MINUTE
      } min are tolerated. Set it, for example with timedatectl set-ntp true, and join again; ` +
      "this took a use of the token.",
  );
}
