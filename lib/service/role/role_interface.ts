import type { CellError } from "../../base/mod.ts";
import type { Claim } from "../../host/home/mod.ts";

/** What a role gets from the process that hosts it. */
export interface RoleHost {
  /** The role's name, which this process holds now. */
  readonly claim: Claim;
  /**
   * What the role was started with: `--env` of `cell deploy`, or the environment of `cell ROLE`. Roles read their options
   * here and not in `process.env`, because several may share one process.
   */
  readonly env: { readonly [name: string]: string | undefined };
  /**
   * Only for a role that `startsEarly`, while the process that it replaces still runs. Has the agent end that process, and
   * resolves when it has ended. `start` has to await it.
   */
  readonly endPredecessor?: (() => Promise<void>) | undefined;
  log(line: string): void;
  /** Ends the role, as a caller of it or a signal may ask for: `stop` is called, then its service drains. */
  end(): void;
}

/** A part that a node plays: an object with a beginning and an end whose methods are called as a service. */
export interface Role {
  /**
   * Whether `start` is called beside the old process in spite of `swap: "after"`; see `RoleHost.endPredecessor`. Then `stop`
   * may be called before `start` has ended.
   * @default false
   */
  readonly startsEarly?: boolean;
  /** Files of the home without which the role cannot go on. @default none */
  readonly needs?: readonly string[];
  /** The methods that sandboxed workers of this machine may call. @default all */
  readonly forSandboxes?: ReadonlySet<string>;
  /**
   * Begins: no other process plays this role under this name now. Resolves to the objects whose methods answer the calls of
   * the role's schema. Two of them may have the same method only if one lists it in a property `overrides`; that one answers.
   * Throws what keeps it from playing; then nothing of it may be left.
   */
  start(host: RoleHost): Promise<readonly object[]>;
  /** The service answers calls from now on. */
  serving?(): void;
  /**
   * Ends what was begun, within a bound of its own. Calls are answered meanwhile. `lost` says why when nobody will find the
   * role again: ALREADY_EXISTS when another process plays it in this home.
   */
  stop(lost?: CellError): Promise<void>;
  /** Callers were told to go elsewhere, after `stop`. Calls that came before are still answered. */
  draining?(): void;
  /** The last call has ended after `stop`: closes what calls need. @default `stop` has done everything */
  drained?(): Promise<void>;
}
