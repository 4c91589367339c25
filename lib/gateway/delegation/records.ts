import { isIP } from "node:net";
import { CellError, MalformedError, orElse } from "../../base/mod.ts";
import type { ExtensionType } from "../../fleet/mod.ts";

/** The name that is delegated to the public nodes. */
export const DELEGATED_NAME: ExtensionType = {
  name: "delegated-name",
  since: "0.5.0",
  version: 1,
  signers: "managers",
};
/** A public node's statement about itself. Only managers count, because the addresses get the visitors. */
export const PUBLIC_ADDRESSES: ExtensionType = {
  name: "public-addresses",
  since: "0.5.0",
  version: 1,
  signers: "managers",
};

/** Leaves room for a host below the name, and for the names of its servers beside it. */
const NAME_LENGTH_MAX = 180;
/** The NS records of a name with two labels would be the registrar's, and would need glue. */
const NAME = /^(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.){2,}[a-z][a-z0-9-]{0,62}$/;

/** A version of the delegated name. */
export interface NameVersion {
  /** Above that of the version which it replaces, whatever the nodes' clocks say. */
  readonly number: number;
  /** Null after the removal, which stays because a node that returns may have the name. */
  readonly name: string | null;
}

/** The payload of `PUBLIC_ADDRESSES`. */
export interface NodeStatement {
  /** The start of the writer's agent. After a power cut, the statement of the earlier run must not count. */
  readonly startedAtMs: number;
  readonly addresses: readonly string[];
  readonly isServing: boolean;
  readonly problem: string | null;
}

/** Throws INVALID_ARGUMENT unless the public nodes can answer for this name. */
export function assertDelegable(name: string): void {
  if (name.length <= NAME_LENGTH_MAX && NAME.test(name)) return;
  const expected = `a name below your domain, such as edge.example.com, of at most ${NAME_LENGTH_MAX} characters`;
  throw new CellError("INVALID_ARGUMENT", `delegating ${name}: expected ${expected}`);
}

/** Parses a payload of `DELEGATED_NAME`; undefined if it is unusable. */
export function readNameVersion(payload: Uint8Array): NameVersion | undefined {
  return orElse(() => {
    const { number, name } = JSON.parse(new TextDecoder().decode(payload));
    if (!Number.isSafeInteger(number) || (name !== null && typeof name !== "string")) {
      throw new MalformedError("a field has the wrong type");
    }
    if (name !== null) assertDelegable(name);
    return { number, name };
  }, undefined);
}

/** Parses a payload of `PUBLIC_ADDRESSES`; undefined if it is unusable. */
export function readNodeStatement(payload: Uint8Array): NodeStatement | undefined {
  return orElse(() => {
    const { startedAtMs, addresses, isServing, problem } = JSON.parse(new TextDecoder().decode(payload));
    const isValid = typeof isServing === "boolean" && (problem === null || typeof problem === "string") &&
      addresses.every((address: unknown) => typeof address === "string" && isIP(address) && !address.includes("%"));
    return isValid ? { startedAtMs, addresses, isServing, problem } : undefined;
  }, undefined);
}
