import { CellError, didYouMean } from "../../base/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { Role } from "./role_interface.ts";

/** An option of a role at the command line. */
export interface RoleOption {
  /**
   * The option's syntax, such as "--port <number>". An option without a value sets its variable to "true". Repeated
   * values are joined by commas. A `<file>` becomes an absolute path.
   */
  readonly flags: string;
  readonly description: string;
  readonly variable: string;
  /**
   * Marks a flag that restricts access. The text says what the role may do without it. Later deploys keep such an option
   * until `--no-NAME` turns it off.
   */
  readonly guard?: string;
  /** Marks a flag that a deploy may drop only with `--no-NAME`. The text says what dropping it would do. */
  readonly loss?: string;
}

/** Describes a role without loading its code: one row of the program's table of roles. */
export interface RoleEntry {
  /** The command `cell NAME`, and the name of its service unless `--name` says otherwise. */
  readonly name: string;
  /** A few words for the list of commands. */
  readonly summary: string;
  /**
   * "after" starts a new process only after the old one has exited, for a role whose files cannot be shared. @default
   * side by side
   */
  readonly swap?: "after";
  /**
   * Whether the role needs its own process even on a small node, where roles run inside the agent. There its calls
   * would have the agent's identity and rights. @default false
   */
  readonly isApart?: boolean;
  /** The idempotent methods, whose calls are retried even if they may have run. @default none */
  readonly idempotent?: readonly string[];
  /**
   * Environment variables for the role's own process, for settings that are read before any code runs. @default none
   */
  readonly env?: Record<string, string>;
  /** Options of `cell ROLE` and `cell deploy ROLE`. Each sets a variable of the role's environment. @default none */
  readonly options?: readonly RoleOption[];
  /** A command to suggest after the role is deployed under its own name. @default a call of its first method */
  readonly example?: string;
  /** The examples of `cell ROLE --help`, each with its explanation. @default how to run, deploy and describe it */
  readonly helpExamples?: readonly (readonly [commandLine: string, explanation: string])[];
  /** Whether the instances are spread over different nodes if the cluster has them. @default all run on one node */
  readonly isSpread?: boolean;
  /**
   * Called before a deployment from this node begins. Throws if the deployment could not succeed. Returns whether this
   * node must get one of the instances.
   * @default the role can be deployed from anywhere
   */
  admit?(service: string): Promise<boolean>;
  /**
   * Finishes a deployment after `instances` instances have started. Returns notes for the operator.
   * @default there is nothing to finish
   */
  settle?(service: string, instances: number): Promise<readonly string[]>;
  /**
   * Called before all but `staying` of a node's instances are removed for good. Throws, with advice, if they must stay.
   * @default they may end at any time
   */
  dismiss?(nodeId: string, staying: number): Promise<void>;
  /** Loads the role's schema, without its code. */
  schema(): Promise<Schema>;
  /** Loads the code, and returns a role that is not started yet. */
  load(): Promise<Role>;
}

/** The role of this name. Throws NOT_FOUND, with near names, for one that this program does not have. */
export function findRole(roles: readonly RoleEntry[], name: string): RoleEntry {
  const entry = roles.find((role) => role.name === name);
  if (entry !== undefined) return entry;
  const near = didYouMean(name, roles.map((role) => role.name));
  throw new CellError("NOT_FOUND", `this version of cell has no role ${name}.${near} Update cell on this node.`);
}

/** Returns a role's schema under the service name `service`. */
export async function roleSchema(entry: RoleEntry, service: string): Promise<Schema> {
  const schema = await entry.schema();
  const idempotent = (entry.idempotent ?? []).map((name) => [name, { ...schema.methods[name]!, idempotent: true }]);
  return {
    ...schema,
    name: service,
    role: entry.name,
    methods: { ...schema.methods, ...Object.fromEntries(idempotent) },
  };
}

/** Returns the flag that turns a role's option off, such as `--no-tokens` for `--tokens`. */
export function negatedFlag({ flags }: RoleOption): string {
  return flags.replace("--", "--no-");
}
