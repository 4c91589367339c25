import { existsSync } from "node:fs";
import { join } from "node:path";
import { answerWithin, SECOND, toCellError } from "../base/mod.ts";
import { localSecret, nameOwners, runDirectory } from "../host/home/mod.ts";
import type { Link } from "../net/mod.ts";
import { chooseTransport, TRANSPORT_VARIABLE, type TransportChoice } from "../rpc/routing/mod.ts";
import { dialLocal, listenLocal } from "../shm/mod.ts";
import { type CheckResult, fail, ok, warn } from "./check.ts";

/** The note that the finding adds for each transport that the environment can select. */
const CHOSEN: { readonly [choice in TransportChoice]: string } = {
  auto: "",
  uds: `; ${TRANSPORT_VARIABLE}=uds keeps connections on the socket`,
  shm: `; ${TRANSPORT_VARIABLE}=shm insists on it`,
  quic: `; ${TRANSPORT_VARIABLE}=quic keeps connections off it`,
  tls: `; ${TRANSPORT_VARIABLE}=tls keeps connections off it`,
};

/** The timeout for connecting to a service. The check of the services reports a service that does not answer. */
const DIAL_MS_MAX = 2 * SECOND;
/** The maximum number of services to connect to. */
const DIALED_MAX = 32;

/**
 * Checks that local processes can call each other through shared memory. This process connects to itself, then to each
 * running service, which may have other rights or be in another container.
 */
export async function checkSharedMemory(): Promise<CheckResult> {
  let choice: TransportChoice;
  try {
    choice = chooseTransport();
  } catch (error) {
    return fail(
      toCellError(error).message,
      `no client connects: unset ${TRANSPORT_VARIABLE}, or set it to one of these`,
    );
  }
  const path = join(runDirectory(), `.doctor-${process.pid}.shm.sock`);
  const accepted: Link[] = [];
  const listener = await listenLocal(path, { secret: localSecret, onLink: (link) => accepted.push(link) });
  try {
    const started = performance.now();
    const link = await dialLocal(path, { secret: localSecret, transport: "shm" });
    const micros = (performance.now() - started) * 1000;
    link.destroy();
    const refusals = await refusalsOfServices();
    if (refusals.length > 0) return examineRefusal(refusals.join("; "), choice);
    return ok(`a connection moved within ${micros.toFixed(0)} us${CHOSEN[choice]}`);
  } catch (error) {
    return examineRefusal(toCellError(error).message, choice);
  } finally {
    for (const link of accepted) link.destroy();
    await listener.close();
  }
}

/** Returns the finding for a test connection that could not switch to shared memory. `why` is the reason. */
export function examineRefusal(why: string, choice: TransportChoice): CheckResult {
  if (choice === "shm") {
    return fail(why, `${TRANSPORT_VARIABLE}=shm lets every connection fail: unset it, or set it to uds`);
  }
  return warn(
    why,
    "calls go over Unix sockets, at their speed, and nothing else is missing. Shared memory needs the same user and the same keys/local.key",
  );
}

/** Returns why a connection is not upgraded to shared memory, for each running service that offers it. */
async function refusalsOfServices(): Promise<string[]> {
  const sharing = nameOwners().filter(({ sharesMemory, socket }) => sharesMemory && existsSync(socket));
  const refusals = await Promise.all(
    sharing.slice(0, DIALED_MAX).map(async ({ instance, pid, socket }) => {
      const why = await refusalOf(socket);
      return why === undefined ? [] : [`${instance} (pid ${pid ?? "unknown"}): ${why}`];
    }),
  );
  return refusals.flat();
}

/** Why a connection to a service does not move into shared memory; undefined as well when it does not answer in time. */
async function refusalOf(socket: string): Promise<string | undefined> {
  const dialing = dialLocal(socket, { secret: localSecret, transport: "shm" }).then(
    (link) => void link.destroy(),
    (error: unknown) => toCellError(error).message,
  );
  return await answerWithin(dialing, DIAL_MS_MAX);
}
