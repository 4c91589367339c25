import { finishSchema, type Method, type Schema } from "../../schema/mod.ts";
import type { PeerMethod } from "./peer_method.ts";
import { PEER_METHODS } from "./peer_methods.ts";

type Table = typeof PEER_METHODS;
type Scalars = { bytes: Uint8Array; string: string; boolean: boolean; number: number; undefined: void };

/** The TypeScript type of a schema's type. A kind that is missing here gives `never`. */
type ValueOf<T> = T extends { items: infer Item } ? ValueOf<Item>[]
  : T extends { properties: infer All } ? { [Key in keyof All]: ArgumentOf<All[Key]> }
  : T extends { kind: infer Kind extends keyof Scalars } ? Scalars[Kind]
  : never;
type ArgumentOf<P> = P extends { type: infer T } ? P extends { stream: true } ? AsyncIterable<ValueOf<T>> : ValueOf<T>
  : never;
type ArgumentsOf<Params extends unknown[]> = { [Index in keyof Params]: ArgumentOf<Params[Index]> };

/** The name of a method between agents. */
export type PeerMethodName = keyof Table;
/** The arguments of a method. */
export type PeerArguments<Name extends PeerMethodName> = ArgumentsOf<Table[Name]["params"]>;
/** The result of a method, or one item of its stream. */
export type PeerValue<Name extends PeerMethodName> = ValueOf<Table[Name]["result"]>;
/** The return type of a method: its stream, or `Single` for a method without one. */
export type PeerResult<Name extends PeerMethodName, Single = Promise<PeerValue<Name>>> = Table[Name] extends
  { resultStream: true } ? AsyncGenerator<PeerValue<Name>, void, void>
  : Single;

/** The methods of another node's agent. A signal after the last argument cancels the call. */
export type PeerApi = {
  [Name in keyof Table]: (...args: [...PeerArguments<Name>, signal?: AbortSignal]) => PeerResult<Name>;
};

/** The entries of `PEER_METHODS` with one common type, for code that loops over all methods. */
export const PEER_ROWS = Object.entries(PEER_METHODS) as [PeerMethodName, PeerMethod][];

/** The RPC schema of the methods between agents. It omits the fields of `PEER_METHODS` that are only used locally. */
export const PEER_SCHEMA: Schema = finishSchema({
  name: "nucleus",
  methods: Object.fromEntries(PEER_ROWS.map(([name, row]) => [name, onTheWire(row)])),
  types: {},
});

function onTheWire(row: PeerMethod): Omit<Method, "gene"> {
  const { params, result, resultStream, idempotent, timeoutMs, isTimeoutInSchema } = row;
  const flags = { ...resultStream && { resultStream }, ...idempotent && { idempotent } };
  return { params, result, ...flags, ...isTimeoutInSchema && { timeoutMs: timeoutMs! } };
}
