import { CellError, MINUTE, pathTimeoutMs, RTT_MS_MAX, SECOND, toCellError } from "../../base/mod.ts";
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
import { isDialTimeout, type Link } from "../../net/mod.ts";
import { isNumbered, numbered } from "./numbered_node_name.ts";
import { JOIN_SCHEMA, type JoinAnswer, KNOWS_ROOTS } from "../peer_api/mod.ts";

/** The timeout for each call to a node, once it is connected. */
const ANSWER_MS_MAX = 10 * SECOND;

/** The maximum number of names that a joining node tries. */
const NAMES_MAX = 32;

/** Lets a machine without a certificate find and connect to nodes that can admit it. */
export interface JoinDialer {
  /** Connects to a node that must be of the cluster with this fingerprint, and `node` if one is named. The timeout allows for a round trip of `rttMs`. */
  dial(address: string, fingerprint: Uint8Array, signal: AbortSignal, node?: string, rttMs?: number): Promise<Link>;
  /** Returns the HOST:PORT of nodes on the LAN that know the token; empty after a timeout. */
  seek(token: JoinToken): Promise<string[]>;
}

/** The identity, keys and contacts of a machine that joined. */
export interface Joined {
  readonly identity: AdoptedIdentity;
  readonly gossipKeys: Uint8Array;
  /** The HOST:PORT gossip addresses of members. */
  readonly contacts: readonly string[];
}

/** The parameters of an attempt to join a cluster. */
export interface JoinAttempt {
  readonly token: JoinToken;
  /** The HOST:PORT to ask instead of the token's addresses and the LAN. */
  readonly address: string | undefined;
  /** The node's name. */
  readonly name: string;
  /** Whether the user chose the name. If not, a name that is taken gets the next free number. @default true */
  readonly isChosen?: boolean;
  /** The key that is to be certified again. @default a new one */
  readonly key?: KeyPair | undefined;
  /** Aborts the search for a node. `askToJoin` then throws the signal's reason. */
  readonly signal: AbortSignal;
}

/**
 * Asks a node of the cluster to certify this machine's key, creating the key if needed, and verifies the answer against
 * the token. Tries the token's addresses one at a time, since each request may consume a use of the token. If none
 * answers, searches the LAN. Then it waits for the silent addresses as long as the slowest path needs.
 *
 * Throws UNAVAILABLE with the error of each address; UNAUTHENTICATED if a node answered but either side failed to
 * authenticate the other; FAILED_PRECONDITION if this machine's clock differs from the cluster's; the answering node's
 * refusal; or the reason of `signal`.
 */
export async function askToJoin(attempt: JoinAttempt, dialer: JoinDialer): Promise<Joined> {
  const { token, address, signal } = attempt;
  const sought = address === undefined ? dialer.seek(token) : Promise.resolve([]);
  const failures: CellError[] = [];
  const tried = new Set<string>();
  const silent = new Map<string, number>();
  for (const candidates of [Promise.resolve(address === undefined ? token.addresses : [address]), sought]) {
    for (const candidate of await candidates) {
      if (tried.has(candidate)) continue;
      tried.add(candidate);
      signal.throwIfAborted();
      // The address may belong to another machine by now, so continue with the other addresses.
      const link = await dialer.dial(candidate, token.fingerprint, signal, token.node)
        .catch((thrown: unknown) => void failures.push(toCellError(thrown)));
      // Wait for the answer even if `signal` is aborted, because the request consumes one use of the token.
      if (link !== undefined) return await ask(link, attempt);
      if (isDialTimeout(failures.at(-1))) silent.set(candidate, failures.length - 1);
    }
  }
  // After a refusal, skip the silent addresses. They probably lead to the same node, which would refuse again.
  const isRefused = failures.some(({ code }) => code === "UNAUTHENTICATED");
  const link = isRefused ? undefined : await dialFar(silent, attempt, dialer, failures);
  if (link !== undefined) return await ask(link, attempt);
  signal.throwIfAborted();
  throw nobody(failures, address === undefined);
}

/**
 * Dials all `silent` addresses at once, with time for the slowest path. Returns the first link; undefined if there is
 * none. `silent` has each address's index in `failures`, where a new error replaces its timeout.
 */
async function dialFar(
  silent: ReadonlyMap<string, number>,
  { token, signal }: JoinAttempt,
  dialer: JoinDialer,
  failures: CellError[],
): Promise<Link | undefined> {
  const decided = new AbortController();
  const ended = AbortSignal.any([signal, decided.signal]);
  const dials = [...silent].map(([address, index]) =>
    dialer.dial(address, token.fingerprint, ended, token.node, RTT_MS_MAX).catch((error: unknown) => {
      throw failures[index] = toCellError(error);
    })
  );
  const link = await Promise.any(dials).catch(() => undefined);
  decided.abort();
  for (const dial of dials) dial.then((other) => other === link || other.destroy(), () => {});
  return link;
}

/**
 * Builds the error for a join that failed at every address. Authentication failures come first, since they matter most.
 */
function nobody(failures: readonly CellError[], isLanAsked: boolean): CellError {
  const isRefusal = ({ code }: CellError) => code === "UNAUTHENTICATED";
  const refusals = failures.filter(isRefusal);
  const others = failures.filter((error) => !isRefusal(error));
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

async function ask(link: Link, attempt: JoinAttempt): Promise<Joined> {
  const { token, token: { fingerprint }, name, isChosen = true, key = createKeyPair() } = attempt;
  const timeoutMs = pathTimeoutMs(ANSWER_MS_MAX, "call", link.pathRttMs);
  await using client = createClient(link, { schema: JOIN_SCHEMA, service: "the cluster", timeoutMs });
  const askWith = (secret: Uint8Array, name: string) =>
    client.call("join", [{ secret, request: createNodeRequest(key, name) }]) as Promise<JoinAnswer>;
  const marked = Uint8Array.of(...token.secret, KNOWS_ROOTS);
  let secret = token.node === undefined ? token.secret : marked;
  const askAs = (name: string) =>
    askWith(secret, name).catch((error: unknown) => {
      // If the cluster has gained more authorities since the token was created, ask again and declare support for
      // them.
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
      "joining: the certificate and the token belong to different clusters. Do not join.",
    );
  }
  // The certificate was just issued, backdated by the clock tolerance, so it reveals the cluster's time.
  assertSameTime(Date.now(), certificate.notBeforeMs + CLOCK_TOLERANCE_MS);
  return { identity: { key, certificatePem, authorityPem }, gossipKeys: new Uint8Array(gossipKeys), contacts };
}

/** Calls `ask` with `name`, and retries with numbered names while the name is taken. */
async function askAsNext<Answer>(name: string, ask: (name: string) => Promise<Answer>): Promise<Answer> {
  for (let called = name, number = 2;; number++) {
    try {
      return await ask(called);
    } catch (error) {
      const { code, data } = toCellError(error);
      if (code !== "ALREADY_EXISTS" || number > NAMES_MAX) throw error;
      // The other node may suggest only a numbered form of this name.
      const free = (data as { free?: unknown } | undefined)?.free;
      called = typeof free === "string" && isNumbered(free, name) ? free : numbered(name, number);
    }
  }
}

/** Throws if this machine's clock is so skewed that the cluster would ignore its gossip. */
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
      "this attempt counted as one use of the token.",
  );
}
