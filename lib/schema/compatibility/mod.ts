/**
 * Decides whether callers of one version of a service can call another version.
 *
 * A caller's arguments must fit the server's parameters, and the server's results must fit the types that the caller
 * was compiled with. So accepting more values is compatible, and returning more is not.
 *
 * **Turned down.** Comparing only fingerprints: every added optional property would be a breaking change. Asking each
 * side for sample values: that proves nothing.
 *
 * **Assignability** follows TypeScript as far as serialization allows, with four differences.
 * - Ranges, lengths and patterns count, because both ends enforce them.
 * - An argument's property that the server does not know is a breaking change, although the decoder would skip it.
 *   Silently dropping `dryRun: true` is worse than refusing it.
 * - A parameter's name or a tuple's label that moves to another position is a breaking change, although the types and
 *   so the fingerprints may be the same. `transfer(to, from)` would move the money the other way.
 * - Unions are compared by the member that the receiver would choose, not by any member that would fit.
 *
 * **Constraints outside the fingerprints** are never breaking: both versions are the same species, and either may get a
 * caller's calls. Such a difference is listed as compatible, with the new constraint, because a value that was accepted
 * before may now be refused.
 */
import { didYouMean } from "../../base/mod.ts";
import { positionsOf } from "../document/mod.ts";
import { type Definitions, type Method, omitLabels, type Param, type Schema, type Type } from "../types/mod.ts";
import { type Change, Comparison, type ElementList } from "./type_comparison.ts";
import { argumentsOf, type Direction, EVENTS, resultOf, STORED } from "./change_messages.ts";
import { haveOtherChecks } from "./compare_constraints.ts";

export type { Change } from "./type_comparison.ts";

/** A method and the types that it refers to. */
export interface MethodWithTypes {
  method: Method;
  types: Definitions;
}

/**
 * Returns all differences between two versions of a service, and whether each breaks callers of the old version. Paths
 * begin with the method's name.
 */
export function compareSchemas(old: Schema, current: Schema): Change[] {
  const changes: Change[] = [];
  const mayDiffer = haveOtherChecks(old, current) || positionsOf(old) !== positionsOf(current);
  const added = Object.keys(current.methods).filter((name) => !Object.hasOwn(old.methods, name));
  for (const [name, method] of Object.entries(old.methods)) {
    const successor = Object.hasOwn(current.methods, name) ? current.methods[name] : undefined;
    if (successor === undefined) {
      changes.push({ path: name, compatible: false, message: `the method was removed.${didYouMean(name, added)}` });
    } else if (successor.gene !== method.gene || mayDiffer) {
      const caller = { method, types: old.types };
      const server = { method: successor, types: current.types };
      for (const change of compare(caller, server, "the new version")) {
        changes.push({ ...change, path: `${name}.${change.path}` });
      }
    }
  }
  for (const name of added) changes.push({ path: name, compatible: true, message: "the method was added" });
  return changes;
}

/**
 * Returns the names that have moved to a position with a fitting type. The compiler reports every other breaking change
 * to a caller that is built anew.
 */
export function unnoticedMoves(old: Schema, current: Schema): Change[] {
  if (positionsOf(old) === positionsOf(current)) return [];
  const breaking = (from: Schema): Change[] => compareSchemas(from, current).filter(({ compatible }) => !compatible);
  const nameless: Schema = JSON.parse(JSON.stringify(old, omitLabels));
  for (const param of Object.values(nameless.methods).flatMap(({ params }) => params)) param.name = "";
  const ofTypes = breaking(nameless);
  return breaking(old).filter((change) => !ofTypes.some(({ path }) => path.startsWith(change.path)));
}

/**
 * The differences between the method that a caller was compiled against and the one that a server has: callable if all
 * of them are compatible. Paths begin with `args`, `result` or `item`. Throws RESOURCE_EXHAUSTED for types that are too
 * many to be compared.
 */
export function compareMethods(caller: MethodWithTypes, server: MethodWithTypes): Change[] {
  return compare(caller, server, "the server");
}

/** The differences between the type of a published event and the type that a handler takes. Paths begin with `event`. */
export function compareEventTypes(published: TypeWithTypes, taken: TypeWithTypes): Change[] {
  return compareSent(published, taken, "event", EVENTS);
}

/** Like `compareEventTypes`, for a value that one release has stored and another reads. */
export function compareStoredTypes(stored: TypeWithTypes, read: TypeWithTypes): Change[] {
  return compareSent(stored, read, "value", STORED);
}

function compareSent(sent: TypeWithTypes, taken: TypeWithTypes, path: string, direction: Direction): Change[] {
  const comparison = new Comparison();
  comparison.compare(sent.type, taken.type, path, { sender: sent.types, receiver: taken.types, direction });
  return comparison.finish();
}

function compare(caller: MethodWithTypes, server: MethodWithTypes, serverName: string): Change[] {
  const comparison = new Comparison();
  const inward = { sender: caller.types, receiver: server.types, direction: argumentsOf(serverName) };
  const outward = { sender: server.types, receiver: caller.types, direction: resultOf(serverName) };
  const sent = streamOf(caller.method);
  const expected = streamOf(server.method);
  if (sent.index !== expected.index) {
    comparison.report("args", false, inward.direction.differs(sent.text, expected.text));
  } else {
    comparison.compareLists(listOf(caller.method), listOf(server.method), "args", inward, "argument");
    if (sent.param !== undefined && expected.param !== undefined) {
      comparison.compare(sent.param.type, expected.param.type, `args[${sent.index}][]`, inward);
    }
  }
  const path = caller.method.resultStream ? "item" : "result";
  if (caller.method.resultStream !== server.method.resultStream) {
    const kinds = ["a stream", "a single result"];
    const [now, before] = server.method.resultStream ? kinds : kinds.reverse();
    comparison.report(path, false, outward.direction.differs(now!, before!));
  } else comparison.compare(server.method.result, caller.method.result, path, outward);
  return comparison.finish();
}

/**
 * Returns a method's parameters as a list of types. A stream parameter becomes `undefined`, as on the wire; its item
 * type is compared separately.
 */
function listOf(method: Method): ElementList {
  const rest = method.params.find((param) => param.rest);
  const items = method.params.filter((param) => !param.rest).map((param) => ({
    ...param.stream ? { type: { kind: "undefined" } as const } : param,
    label: param.name,
  }));
  return { items, ...(rest === undefined ? {} : { rest: rest.type, restLabel: rest.name }) };
}

function streamOf(method: Method): { index: number; param: Param | undefined; text: string } {
  const index = method.params.findIndex((param) => param.stream);
  const text = index < 0 ? "no stream" : `a stream as argument ${index + 1}`;
  return { index, param: method.params[index], text };
}

type TypeWithTypes = { type: Type; types: Definitions };
