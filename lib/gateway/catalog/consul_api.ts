import { existsSync, readFileSync } from "node:fs";
import { answerWithin, CellError, KIB, orThrow, SECOND, toCellError } from "../../base/mod.ts";
import type { ListenAddress } from "../../host/home/mod.ts";
import { HTTP_STATUS } from "../http_mapping/mod.ts";
import type { Gateway, Listener } from "../context/mod.ts";
import { assertObserves, type Grant } from "../access/mod.ts";
import { FIRST_HEADERS_SECONDS } from "../proxy/mod.ts";
import { BlockingQueries, type Indexed } from "./blocking_queries.ts";
import { answererOf, SelectedListing } from "./consul_responses.ts";
import { readConsulQuery } from "./consul_query.ts";
import type { LiveListing } from "./live_listing.ts";
import { prometheusTargets, TARGETS_PATH } from "./prometheus_targets.ts";

/** The maximum number of blocking queries held at once. */
const HELD_MAX = 4096;
/** The idle timeout of a connection without a held query. */
const IDLE_SECONDS = 30;
/** The maximum request body. It is large enough for a write request to receive its 405. */
const BODY_BYTES_MAX = 512 * KIB;
const CLOSE_MS_MAX = 1 * SECOND;
const LIMITS_FILE = "/proc/self/limits";

/** Serves the Consul-compatible API. */
export function listenConsul(address: ListenAddress, gateway: Gateway, listing: LiveListing): Listener {
  const gate = gateway.gateAt(address);
  const queries = new BlockingQueries(listing.changed, gateway.stopping, heldMax());

  const answer = async (request: Request, server: Bun.Server<unknown>): Promise<Response> => {
    server.timeout(request, IDLE_SECONDS);
    const grant = gate.admit(request, server);
    assertObserves(grant);
    if (gate.serviceInHost(request) !== undefined) {
      throw new CellError(
        "PERMISSION_DENIED",
        "the Host names a service, and such a request reaches only that service",
      );
    }
    if (request.method !== "GET" && request.method !== "HEAD") return readOnly();
    const url = urlOf(request);
    if (url.pathname === TARGETS_PATH) return Response.json(prometheusTargets(listing.current));
    const answerer = answererOf(decoded(url.pathname));
    const { selection, index, waitMs, isPretty } = readConsulQuery(url.searchParams);
    const key = keyOf([url.pathname, selection, isPretty], grant);
    const render = (): string => {
      const selected = new SelectedListing(listing.current, selection, (service) => grant.maySee(service));
      return JSON.stringify(answerer(selected, server.port!), undefined, isPretty ? 2 : undefined);
    };
    if (index === 0) return indexedResponse(queries.read(key, render));

    server.timeout(request, 0);
    try {
      const signal = AbortSignal.any([request.signal, grant.revoked]);
      const next = await queries.next(key, render, { index, waitMs, signal });
      if (next === undefined) throw new CellError("UNAUTHENTICATED", "the token was revoked or has expired");
      return indexedResponse(next);
    } finally {
      server.timeout(request, IDLE_SECONDS);
    }
  };

  const server = Bun.serve({
    hostname: address.host,
    port: address.port,
    development: false,
    reusePort: false,
    idleTimeout: FIRST_HEADERS_SECONDS,
    maxRequestBodySize: BODY_BYTES_MAX,
    fetch: (request, server) => answer(request, server).catch(plainError),
  });
  return {
    port: server.port!,
    async close(): Promise<void> {
      await answerWithin(server.stop(), CLOSE_MS_MAX);
      await server.stop(true);
    },
  };
}

/**
 * Returns the limit on held queries. Each needs a socket, and half of the process's descriptors are reserved for calls.
 */
export function heldMax(): number {
  const limits = existsSync(LIMITS_FILE) ? readFileSync(LIMITS_FILE, "utf8") : "";
  const [, descriptors = Infinity] = /^Max open files +(\d+)/m.exec(limits) ?? [];
  return Math.min(HELD_MAX, Math.floor(Number(descriptors) / 2));
}

const grantNumbers = new WeakMap<Grant, number>();
let grantsSeen = 0;

/** Returns the cache key of an answer. It includes the grant, because tokens see different services. */
function keyOf(question: unknown, grant: Grant): string {
  if (!grantNumbers.has(grant)) grantNumbers.set(grant, ++grantsSeen);
  return Bun.SHA256.hash(JSON.stringify([question, grantNumbers.get(grant)]), "base64");
}

/** Parses a request's URL, with a default host because HTTP/1.0 may omit Host. */
function urlOf(request: Request): URL {
  const url = URL.parse(request.url, "http://localhost");
  if (url === null) throw new CellError("INVALID_ARGUMENT", "the request has no valid URL");
  return url;
}

function decoded(path: string): string {
  const invalid = () => new CellError("INVALID_ARGUMENT", "the path has a % that encodes no character");
  return orThrow(() => decodeURIComponent(path), invalid);
}

/**
 * Returns a JSON response with Consul's query headers. It includes X-Consul-LastContact, without which Consul's Go
 * client does not read the other headers.
 */
function indexedResponse({ body, index }: Indexed): Response {
  return new Response(body, {
    headers: {
      "Content-Type": "application/json",
      "X-Consul-Index": String(index),
      "X-Consul-KnownLeader": "true",
      "X-Consul-LastContact": "0",
    },
  });
}

function readOnly(): Response {
  return plainText(405, "This catalog is read-only. Services enter it by cell run and cell deploy.", {
    Allow: "GET, HEAD",
  });
}

/** Consul's errors are plain text, which its clients show as it is. */
function plainError(thrown: unknown): Response {
  const { code, message } = toCellError(thrown, "INTERNAL");
  if (code === "RESOURCE_EXHAUSTED") return plainText(429, message, { "Retry-After": "5", Connection: "close" });
  return plainText(HTTP_STATUS[code], message, code === "UNAUTHENTICATED" ? { "WWW-Authenticate": "Bearer" } : {});
}

function plainText(status: number, text: string, headers: Record<string, string>): Response {
  const plain = { "Content-Type": "text/plain; charset=utf-8", "X-Content-Type-Options": "nosniff" };
  return new Response(`${text}\n`, { status, headers: { ...plain, ...headers } });
}
