import { toCellError } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import type { ClientMethod } from "./method_descriptor.ts";
import type { PendingCall } from "./pending_call.ts";

/** The number of polls between two clock reads in a synchronous call. An empty poll takes about 20 ns. */
const POLLS_PER_CLOCK_READ = 64;

/** Why a method cannot be called without the event loop now, and what to do; undefined when it can. */
export function whyNotSync(
  link: Link,
  isBusyWithFrame: boolean,
  method: ClientMethod | undefined,
): string | undefined {
  if (link.transport === "uds") {
    return `callSync needs shared memory, and this connection is on a Unix socket; connect with { transport: "shm" }`;
  }
  if (link.transport !== "shm") {
    return `callSync reaches this node only, through shared memory, and this connection goes over ${link.transport}; ` +
      "await call() instead";
  }
  if (link.peer.kind === "process" && link.peer.pid === process.pid) {
    return "this process itself would have to answer: await call() instead";
  }
  if (isBusyWithFrame) return "another frame of its connection is just being read or written: await call() instead";
  if (method === undefined) {
    return `its signature is not known yet: call it once with call() first, or connect with transport "shm"`;
  }
  if (method.resultStream || method.streamParam !== -1) {
    return "it takes or returns a stream, which needs the event loop: use call() or stream()";
  }
  return undefined;
}

/**
 * Polls the link until `call` has ended. No promise or timer runs meanwhile, so this function checks the deadline
 * itself. It also receives the answers to other calls, whose callers resume afterwards.
 */
export function waitSync(call: PendingCall, link: Link): void {
  try {
    link.flush();
    for (let poll = 1; !call.isOver; poll++) {
      link.receiveNow();
      if (poll % POLLS_PER_CLOCK_READ !== 0) continue;
      if (performance.now() >= call.deadlineAt) call.onDeadline();
      else link.flush();
    }
  } catch (thrown) {
    call.abort(toCellError(thrown));
  }
}
