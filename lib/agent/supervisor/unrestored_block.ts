import { isUnrestored } from "../../host/home/mod.ts";

/** Keeps a service from answering without the data that a restore could not bring back. */
export function unrestoredBlockOf(service: string): { failure: string } | undefined {
  if (!isUnrestored(service)) return undefined;
  const ways = `Use cell data push or cell data restore --at. To start it as it is: cell data takeover ${service}`;
  return { failure: `the restore has not brought all its data back. ${ways}` };
}
