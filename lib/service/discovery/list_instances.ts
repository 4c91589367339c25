import { answerWithin, SECOND } from "../../base/mod.ts";
import { type NameOwner, nameOwners } from "../../host/home/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient, type Hello, type ServerStats } from "../../rpc/mod.ts";

/** The default timeout for an instance's answer. A slower instance is listed without one. */
const ANSWER_MS_MAX = 2 * SECOND;

/** One live process that holds the name of a service, or of an instance of one, on this machine. */
export interface Instance extends NameOwner {
  /** The instance's own report; undefined if it does not answer because it is starting, stopping or blocked. */
  readonly answer: { readonly hello: Hello; readonly stats: ServerStats } | undefined;
}

/** The options of `listInstances`. */
export interface ListOptions {
  /** See `RpcClient.stats`. @default without latency histograms */
  readonly detail?: "totals" | "counters" | undefined;
  /** The timeout for each instance's answer. @default 2_000 */
  readonly withinMs?: number;
}

/** Lists the live instances, sorted by service and number. Also removes the files of crashed processes. */
export function listInstances(options: ListOptions = {}): Promise<Instance[]> {
  return Promise.all(nameOwners().map((owner) => instanceOf(owner, options)));
}

async function instanceOf(owner: NameOwner, options: ListOptions): Promise<Instance> {
  const answer = await ask(owner.socket, options);
  return { ...owner, pid: answer?.hello.pid ?? owner.pid, answer };
}

async function ask(socket: string, { detail, withinMs = ANSWER_MS_MAX }: ListOptions): Promise<Instance["answer"]> {
  try {
    await using client = createClient(await dialUnix(socket));
    const [hello, stats] = await answerWithin(Promise.all([client.hello(), client.stats(detail)]), withinMs) ?? [];
    return hello === undefined || stats === undefined ? undefined : { hello, stats };
  } catch {
    return undefined;
  }
}
