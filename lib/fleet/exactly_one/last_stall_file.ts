/** The file `lease.json`, by which a `MachineLease` outlasts the agent. Without it, the next stall costs a restart. */
import { join } from "node:path";
import { LEASE_MS, LEASE_MS_MIN, logFailure, SECOND } from "../../base/mod.ts";
import { home, readJson, writeJson } from "../../host/home/mod.ts";
import { type LastStall, MachineLease } from "./machine_lease.ts";

const FORMAT = 1;

/** Returns the `MachineLease` of this home. A file that cannot be read or written is logged. */
export function storedMachineLease(log: (line: string) => void): MachineLease {
  const path = join(home(), "lease.json");
  const last = readJson(path, stallIn, { onDamage: ({ message }) => log(`warn: reading ${path}: ${message}`) });
  return new MachineLease(last, (stall) => {
    logFailure(log, `warn: writing ${path}`, () => writeJson(path, { format: FORMAT, ...stall }));
  });
}

function stallIn({ format, leaseMs, atMs }: LastStall & { format: unknown }): LastStall | undefined {
  const isLength = leaseMs >= LEASE_MS_MIN && leaseMs <= LEASE_MS && leaseMs % SECOND === 0;
  return format === FORMAT && isLength && Number.isFinite(atMs) ? { leaseMs, atMs } : undefined;
}
