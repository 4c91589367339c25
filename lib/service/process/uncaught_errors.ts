import { thrownText } from "../errors/mod.ts";

/**
 * Logs unhandled rejections and uncaught exceptions instead of exiting, so that unrelated calls continue. It is not
 * used for scripts and loading modules, which should fail. Returns a function that removes the handlers.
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
