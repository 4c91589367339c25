import inspector from "node:inspector";
import { succeeds } from "../../lib/base/mod.ts";

/** The default debugger port of editors and chrome://inspect. */
const USUAL_PORT = 9229;

/** Lets a debugger attach to this process on loopback, at the usual port or else a free one. The runtime prints the address. */
export function openInspector(): void {
  if (!succeeds(() => inspector.open(USUAL_PORT, "127.0.0.1")) || inspector.url() === undefined) {
    inspector.open(0, "127.0.0.1");
  }
}
