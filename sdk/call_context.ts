import type { CallContext } from "cell";
import { CellError, plainName } from "../lib/base/mod.ts";
import { currentCall } from "../lib/rpc/mod.ts";
import { STAGE_VARIABLE } from "../lib/host/home/mod.ts";

const stage = process.env[STAGE_VARIABLE];

/** The call that is being answered; throws FAILED_PRECONDITION outside of one. */
export function context(): CallContext {
  const call = currentCall();
  if (call !== undefined) return stage === undefined ? call : withPlainNames(call);
  throw new CellError(
    "FAILED_PRECONDITION",
    "context(): no call is being answered here. Call it in a method, or in what a method calls, not while the module is loaded.",
  );
}

/** Code that compares the names of services works in a stage as it does in production. */
function withPlainNames(call: CallContext): CallContext {
  return new Proxy(call, {
    get(_, field) {
      if (field === "service") return plainName(call.service, stage);
      if (field === "remainingMs") return () => call.remainingMs();
      if (field !== "caller") return Reflect.get(call, field);
      const { caller } = call;
      return { ...caller, service: caller.service && plainName(caller.service, stage) };
    },
  });
}
