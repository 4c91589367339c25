/** Finds the port of an image whose `cell.toml` names none, by looking at what listens. */
import { answerWithin, CellError, holdsWithin, isLoopback, MS, nameList, SECOND } from "../../base/mod.ts";
import { type ProcessTree, socketsOf, tcpListeners } from "../../host/sys/mod.ts";
import { HTTP_PORT } from "../proxy_protocol/mod.ts";
import { connectToPort } from "../tcp/mod.ts";

const POLL_MS = 100 * MS;
/** How long the candidates have to stay the same: if the image exposes the best one, and otherwise. */
const SETTLE_MS = { exposed: 1 * SECOND, other: 5 * SECOND } as const;
const ANSWER_MS_MAX = 2 * SECOND;
/** Images expose ssh and HTTPS beside their site, and often leave them closed. */
const NO_SITES: readonly number[] = [22, 443];
/** The answers of a port for TLS, and of one for metrics or an API. */
const UNLIKE_A_SITE: readonly number[] = [400, 404];

/** A port that may be the service's. `status` is its answer to an HTTP request. */
export interface Candidate {
  readonly port: number;
  readonly status?: number | undefined;
}

/** The options of `findPort`. */
export interface PortSearch {
  readonly host: string;
  readonly table: "http" | "tcp";
  /** The ports that the image exposes. */
  readonly exposed: readonly number[];
  /** The ports with another purpose. */
  readonly excluded: readonly number[];
  readonly tree: Pick<ProcessTree, "descendants">;
  readonly signal: AbortSignal;
  /** How long a doubtful port waits for a better one. A site may open its port after its port for metrics. */
  readonly patienceMs: number;
}

/** Returns the ports that are most likely the service's. Each sign decides only among those that the earlier ones leave. */
export function likeliestPorts(candidates: readonly Candidate[], exposed: readonly number[]): number[] {
  const signs: ((candidate: Candidate) => boolean)[] = [
    ({ port }) => exposed.includes(port),
    ({ status = 0 }) => !UNLIKE_A_SITE.includes(status),
    ({ port }) => port === HTTP_PORT,
  ];
  return signs.reduce((left, sign) => left.some(sign) ? left.filter(sign) : left, candidates).map(({ port }) => port);
}

/** Resolves to the port, or to undefined when `signal` aborts. Throws FAILED_PRECONDITION if several are alike. */
export async function findPort(search: PortSearch): Promise<number | undefined> {
  const { host, table, excluded, signal } = search;
  const exposed = search.exposed.filter((port) => !excluded.includes(port) && !NO_SITES.includes(port));
  /** Null for a port with another protocol, which is not asked again. */
  const statuses = new Map<number, number | null | undefined>();
  let best: number[] = [];
  let changedAtMs = performance.now();
  const isDecided = async (): Promise<boolean> => {
    const open = openPorts(search.tree).filter((port) => !excluded.includes(port));
    if (exposed.length === 1 && open.includes(exposed[0]!)) {
      best = exposed;
      return true;
    }
    const unasked = table === "http" ? open.filter((port) => statuses.get(port) === undefined) : [];
    await Promise.all(unasked.map(async (port) => statuses.set(port, await statusAt(host, port))));
    const candidates = open.map((port) => ({ port, status: statuses.get(port) ?? undefined }));
    const now = likeliestPorts(candidates.filter(({ status }) => table === "tcp" || status !== undefined), exposed);
    if (!Bun.deepEquals(now, best)) changedAtMs = performance.now();
    best = now;
    const isExposed = exposed.includes(best[0]!);
    const isDoubtful = UNLIKE_A_SITE.includes(statuses.get(best[0]!) ?? 0) || (exposed.length > 0 && !isExposed);
    const mayImprove = exposed.length === 0 || exposed.some((port) => !open.includes(port));
    const waitMs = isDoubtful && mayImprove
      ? search.patienceMs
      : SETTLE_MS[isExposed && !mayImprove ? "exposed" : "other"];
    return best.length > 0 && performance.now() - changedAtMs >= waitMs;
  };
  await holdsWithin(Infinity, async () => signal.aborted || await isDecided(), { intervalMs: POLL_MS });
  if (signal.aborted) return undefined;
  if (best.length === 1) return best[0];
  const found = `it ${table === "http" ? "answers HTTP" : "listens"} at the ports ${nameList(best.map(String))}`;
  throw new CellError(
    "FAILED_PRECONDITION",
    `${found}. Write the right one as port = ${best[0]} below [cell.${table}]`,
  );
}

/** Says why `findPort` has found nothing. */
export function noPortText({ tree }: Pick<PortSearch, "tree">): string {
  const open = openPorts(tree);
  if (open.length === 0) return "it listens at no port. An image has to listen at 0.0.0.0";
  return `it listens at ${nameList(open.map(String))}, but has no site there. For another protocol, write [cell.tcp]`;
}

/** The ports at which the processes of a tree can be reached from outside. */
export function openPorts(tree: PortSearch["tree"]): number[] {
  const own = new Set(tree.descendants().flatMap(({ pid }) => socketsOf(pid)));
  const ports = tcpListeners().filter(({ host, inode }) => own.has(inode) && !isLoopback(host)).map(({ port }) => port);
  return [...new Set(ports)].sort((one, other) => one - other);
}

/** The status of a request; null for another protocol, and undefined without an answer. */
async function statusAt(host: string, port: number): Promise<number | null | undefined> {
  const socket = await connectToPort(port, AbortSignal.timeout(ANSWER_MS_MAX), host).catch(() => undefined);
  if (socket === undefined) return undefined;
  socket.write("GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  const first = new Promise<string>((resolve) => {
    socket.once("data", (bytes) => resolve(String(bytes)));
    for (const event of ["end", "error"]) socket.once(event, () => resolve(""));
  });
  const answer = await answerWithin(first, ANSWER_MS_MAX);
  socket.destroy();
  return answer === undefined ? undefined : Number(/^HTTP\/1\.\d (\d{3})/.exec(answer)?.[1]) || null;
}
