import { constants } from "node:os";
import { assert } from "../../../base/mod.ts";
import { libc } from "../ffi/libc.ts";
import { systemCall } from "../ffi/system_call.ts";
import { execute, type ExecuteOptions } from "../process/execve.ts";
import { sendDescriptors } from "../sockets/descriptor_passing.ts";
import { installCallFilter } from "./call_filter.ts";

const F_SETFD = 2;
const FD_CLOEXEC = 1;
const SIG_DFL = 0;

/**
 * Replaces this process by a program under the filter, after sending the listener's descriptor through `socket`. The
 * program inherits the descriptors below `socket`. Throws like `execute`.
 */
export function executeFiltered(program: Pick<ExecuteOptions, "command" | "env">, socket: number): never {
  for (let fd = 0; fd <= socket; fd++) {
    systemCall("passing on a file", "fcntl", fd, F_SETFD, fd < socket ? 0 : FD_CLOEXEC);
  }
  // The runtime ignores these signals, and the program would inherit that.
  for (const signal of [constants.signals.SIGPIPE, constants.signals.SIGXFSZ]) libc().signal(signal, SIG_DFL);
  assert(
    sendDescriptors(socket, { bytes: Uint8Array.of(0), descriptors: [installCallFilter()] }),
    "a new socket has room",
  );
  return execute({ ...program, ignoredSignals: [], heldSignals: [] });
}
