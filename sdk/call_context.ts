import type { CallContext } from "cell";
import { CellError, plainName, shortName } from "../lib/base/mod.ts";
import { currentCall } from "../lib/rpc/mod.ts";
import { ownApp, STAGE_VARIABLE } from "../lib/host/home/mod.ts";

const stage = process.env[STAGE_VARIABLE];
const app = ownApp();

/** The call that is being answered; throws FAILED_PRECONDITION outside of one. */
export function context(): CallContext {
  const call = currentCall();
  if (call !== undefined) return (stage ?? app) === undefined ? call : withPlainNames(call);
  throw new CellError(
    "FAILED_PRECONDITION",
    "context(): no call is being answered here. Call it in a method, or in what a method calls, not while the module is loaded.",
  );
}

/** Code that compares the names of services works in a stage, and with a prefix, as it does without. */
function withPlainNames(call: CallContext): CallContext {
  const inCode = (service: string): string => shortName(plainName(service, stage), { app });
  return new Proxy(call, {
    get(_, field) {
      if (field === "service") return inCode(call.service);
      if (field === "remainingMs") return () => call.remainingMs();
      if (field !== "caller") return Reflect.get(call, field);
      const { caller } = call;
      return { ...caller, service: caller.service && inCode(caller.service) };
    },
  });
}
