import {
  answerWithin,
  CellError,
  COMMAND_SERVICE,
  DRAIN_GRACE_MS,
  holdsWithin,
  MINUTE,
  Notifier,
  SECOND,
} from "../../base/mod.ts";
import { assertServiceName, markDescendants, recordedConfinement, serviceOfProcess } from "../../host/home/mod.ts";
import { listenUnix } from "../../net/mod.ts";
import { chooseDirectory, isOpenName, originOf } from "../../service/mod.ts";
import { Bridge } from "./bridge.ts";
import { bridgeSocket } from "./bridge_target.ts";
import { refuse } from "./refuse_client.ts";

/**
 * How long a bridge runs without a client. A repeated script can reuse it, and a single run does not hold memory for
 * long.
 */
const IDLE_MS = 1 * MINUTE;
const CANARY_POLL_MS = 1 * SECOND;

/**
 * Runs a bridge in this process, with the arguments of `bridgeArguments`. Resolves when its last client is gone and either
 * the agent has ended or no new client came; after an orderly end of the agent, within DRAIN_GRACE_MS. Throws
 * FAILED_PRECONDITION where it cannot speak for the caller.
 */
export async function runBridge([caller = "", service = "", species]: readonly string[]): Promise<void> {
  if (!isOpenName(service)) assertServiceName(service);
  speakFor(caller);
  const bridge = new Bridge({ caller, service, species }, chooseDirectory(service, "auto"));
  const clientLeft = new Notifier();
  // The certificate says whether the caller is confined. When that changes, the agent starts another bridge.
  const realm = recordedConfinement(caller);
  const outdated = new AbortController();
  const checkConfinement = (): void => {
    if (outdated.signal.aborted || recordedConfinement(caller) === realm) return;
    outdated.abort();
    bridge.drain();
  };
  const listener = await listenUnix(bridgeSocket(process.pid), {
    onLink(link) {
      checkConfinement();
      if (outdated.signal.aborted) {
        return void refuse(link, "draining", "this bridge has ended: ask the node agent for another");
      }
      void bridge.serve(link, originOf(link.peer)?.service()).then(() => clientLeft.notify());
    },
  });
  setInterval(() => (checkConfinement(), bridge.checkForCanary()), CANARY_POLL_MS).unref();
  console.log("listening");
  const agentEnded = new AbortController();
  // The agent writes to stdin only in an orderly shutdown. Empty input means a crash or an upgrade, so keep serving.
  const finalInput = Bun.stdin.text().finally(() => agentEnded.abort());
  const drained = finalInput.then((input) => {
    if (input === "") return new Promise<never>(() => {});
    bridge.drain();
    return answerWithin(allLeft(bridge, clientLeft), DRAIN_GRACE_MS);
  });
  const ended = AbortSignal.any([agentEnded.signal, outdated.signal]);
  for (let isIdle = false; !isIdle && !ended.aborted;) {
    const seen = clientLeft.count;
    await clientLeft.after(seen, ended, IDLE_MS);
    isIdle = clientLeft.count === seen && bridge.clients === 0;
  }
  await listener.close();
  // A confined client must not keep an outdated bridge for good.
  if (outdated.signal.aborted) return await answerWithin(allLeft(bridge, clientLeft), DRAIN_GRACE_MS);
  await Promise.race([allLeft(bridge, clientLeft), drained]);
}

async function allLeft(bridge: Bridge, clientLeft: Notifier): Promise<void> {
  await holdsWithin(Infinity, () => bridge.clients === 0, { changed: clientLeft });
}

/** Marks this process as belonging to `caller`, so that the agent certifies it as that service. */
function speakFor(caller: string): void {
  if (caller !== COMMAND_SERVICE) markDescendants(caller);
  if (serviceOfProcess(process.pid) === caller) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `calling as ${caller}: this system cannot mark a process as that service's`,
  );
}
