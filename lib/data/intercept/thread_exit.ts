import { errorCode } from "../../base/mod.ts";

/** Whether a thread has exited. `/proc` cannot tell, because with `hidepid` it hides a live process that is not dumpable. */
export function hasExited(thread: number): boolean {
  try {
    process.kill(thread, 0);
    return false;
  } catch (error) {
    return errorCode(error) === "ESRCH";
  }
}
