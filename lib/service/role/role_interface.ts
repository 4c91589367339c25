import type { CellError } from "../../base/mod.ts";
import type { Claim } from "../../host/home/mod.ts";

/** The interface of the hosting process to a role. */
export interface RoleHost {
  /** The role's name, which this process holds now. */
  readonly claim: Claim;
  /**
   * The role's variables: `--env` of `cell deploy`, or the environment of `cell ROLE`. Roles read their options here
   * instead of `process.env`, because several may share one process.
   */
  readonly env: { readonly [name: string]: string | undefined };
  /**
   * Asks the agent to stop the process that this one replaces, and resolves when it has exited or handed over. Set only for a role
   * that `startsEarly`, while that process still runs. `start` must await it.
   */
  readonly endPredecessor?: (() => Promise<void>) | undefined;
  /**
   * Tells the agent that this stopping role has freed all that its successor needs, and only finishes its work. Each
   * call renews the time that it has to end. Set only in a worker.
   */
  readonly handOver?: (() => void) | undefined;
  log(line: string): void;
  /** Ends the role, as on a request or a signal: `stop` is called, then its service drains. */
  end(): void;
}

/** A built-in service: an object that is started and stopped, and whose methods are served by RPC. */
export interface Role {
  /**
   * Whether `start` is called while the process being replaced still runs, despite `swap: "after"`. The role then stops
   * that process with `RoleHost.endPredecessor`. `stop` may be called before `start` has ended. @default false
   */
  readonly startsEarly?: boolean;
  /** The files in Cell's home directory that the role needs in order to keep running. @default none */
  readonly needs?: readonly string[];
  /** The methods that sandboxed workers of this machine may call. @default all */
  readonly forSandboxes?: ReadonlySet<string>;
  /**
   * Starts the role, once this process holds its name. Returns the objects that implement the schema's methods. Two of
   * them may have the same method only if one lists it in its `overrides` property, and that one answers. If it throws,
   * it must have cleaned up.
   */
  start(host: RoleHost): Promise<readonly object[]>;
  /** Called when the service begins to answer calls. */
  serving?(): void;
  /**
   * Stops the role, within its own timeout. Calls are still answered meanwhile. `lost` is set if callers can no longer
   * find the role: ALREADY_EXISTS if another process runs it in this home.
   */
  stop(lost?: CellError): Promise<void>;
  /** Called after `stop`, once callers were told to go elsewhere. Calls in flight are still answered. */
  draining?(): void;
  /**
   * Called after the last call has ended, to close the resources that calls need. @default `stop` has done everything
   */
  drained?(): Promise<void>;
}
