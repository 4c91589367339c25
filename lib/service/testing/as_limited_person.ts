import { runAs } from "../../rpc/mod.ts";
import { bindPerson } from "../people/mod.ts";

/** Runs `work` as the call of a person who may deploy only `service`. */
export function asLimitedPerson<Result>(service: string, work: () => Result): Result {
  const peer = { kind: "process", uid: 0, pid: 0 } as const;
  bindPerson(peer, () => ({ grant: Object({ level: "deploy", key: service }), owns: (name) => name === service }));
  return runAs(Object({ peer, signal: new AbortController().signal }), work);
}
