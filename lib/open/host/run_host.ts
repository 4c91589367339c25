import { ANYONE, CellError, Notifier, SECOND, toCellError } from "../../base/mod.ts";
import { markDescendants, NETWORK_DEFAULTS, nodeFile, readNodeFile, serviceOfProcess } from "../../host/home/mod.ts";
import { HostAnnouncer } from "./host_announcer.ts";
import { hostKey } from "./host_key.ts";
import { HOST_PORT, HostPort, type TypedOffer } from "./host_port.ts";
import type { PackagedOffer } from "./host_process.ts";
import { offeredSchema } from "./offer.ts";

/** How often the host looks for a `dht` role that is new, and for announcements that are due. */
const POLL_MS = 2 * SECOND;

/**
 * Runs the host's port in this process. Each line of standard input is the list of all offers, and its end drains the
 * port. Lines for the agent's log go to standard error. Throws FAILED_PRECONDITION where the process cannot be marked.
 */
export async function runHost(): Promise<void> {
  markDescendants(ANYONE);
  if (serviceOfProcess(process.pid) !== ANYONE) {
    throw new CellError("FAILED_PRECONDITION", "hosting: this system cannot mark a process as that of strangers");
  }
  const log = (line: string): void => console.error(line);
  const port = new HostPort();
  const number = await port.listen(hostKey(), (readNodeFile(nodeFile())?.network ?? NETWORK_DEFAULTS).host, HOST_PORT);
  log(`the open network calls this machine at TCP port ${number}`);
  const announcer = new HostAnnouncer(number, log);
  const changed = new Notifier();
  const ended = new AbortController();
  let names: string[] = [];
  const announce = async (): Promise<void> => {
    let lastWarning: string | undefined;
    while (!ended.signal.aborted) {
      const seen = changed.count;
      const warning = await announcer.update(names).catch((error: unknown) => toCellError(error).message);
      if (warning !== undefined && warning !== lastWarning) log(`warn: ${warning}`);
      lastWarning = warning;
      await changed.after(seen, ended.signal, POLL_MS);
    }
  };
  const announcing = announce();
  for await (const line of console) {
    if (line === "") continue;
    const offers = (await Promise.all((JSON.parse(line) as PackagedOffer[]).map((one) => typed(one, log)))).flat();
    port.offer(offers);
    names = offers.map(({ name }) => name);
    changed.notify();
  }
  ended.abort();
  const closed = port.close();
  // With offers left, the agent is only restarting, and its next host needs the announcements.
  if (names.length === 0) await announcing.then(() => announcer.update([]));
  await Promise.all([closed, announcer.close()]);
}

/** Reads an offer's types. One damaged package must not end the other offers. */
async function typed(offer: PackagedOffer, log: (line: string) => void): Promise<TypedOffer[]> {
  try {
    return [{ ...offer, schema: await offeredSchema(offer.package) }];
  } catch (error) {
    log(`error: offering ${offer.localService}: ${toCellError(error).message}`);
    return [];
  }
}
