import { thrownText } from "../errors/mod.ts";

/**
 * Keeps a service alive when its code forgets a failure: a promise that nobody awaits, a timer that throws. It is logged
 * and the other calls go on, since they have nothing to do with it. Scripts and modules that are being loaded are not
 * protected: there the failure is the result. Returns how to stop.
 */
export function logUncaughtErrors(log: (line: string) => void): () => void {
  const onRejection = (reason: unknown) =>
    log(`error: a promise was rejected and nobody handled it: ${thrownText(reason)}`);
  const onException = (error: unknown) => log(`error: an error was thrown outside of any call: ${thrownText(error)}`);
  process.on("unhandledRejection", onRejection);
  process.on("uncaughtException", onException);
  return () => {
    process.off("unhandledRejection", onRejection);
    process.off("uncaughtException", onException);
  };
}
