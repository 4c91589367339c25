import { CellError, didYouMean } from "../../base/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { Role } from "./role_interface.ts";

/** An option of a role at the command line. */
export interface RoleOption {
  /**
   * Such as "--port <number>". An option without a value sets its variable to "true". Repeated values are joined by commas. A
   * `<file>` becomes an absolute path.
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

/** What is known of a role before its code is loaded: one row of the program's table of roles. */
export interface RoleEntry {
  /** The command `cell NAME`, and the name of its service unless `--name` says otherwise. */
  readonly name: string;
  /** A few words for the list of commands. */
  readonly summary: string;
  /** How a new process takes the place of an old one: "after" its end where both cannot have the role's files. @default beside it */
  readonly swap?: "after";
  /** Whether it needs a process of its own on a small node, too: inside the agent it would call as the agent. @default false */
  readonly isApart?: boolean;
  /** Methods whose second execution changes nothing: a call that may have run is made again. @default none */
  readonly idempotent?: readonly string[];
  /** What a process of its own has in its environment, for what is read before any code runs. @default nothing */
  readonly env?: Record<string, string>;
  /** Options of `cell ROLE` and `cell deploy ROLE`. Each sets a variable of the role's environment. @default none */
  readonly options?: readonly RoleOption[];
  /** A command to try when it is deployed under its own name. @default a call of its first method */
  readonly example?: string;
  /** The examples of `cell ROLE --help`, each with its explanation. @default how to run, deploy and describe it */
  readonly helpExamples?: readonly (readonly [commandLine: string, explanation: string])[];
  /** Whether several instances go to as many nodes, where there are others. @default all are on one node */
  readonly isSpread?: boolean;
  /**
   * Asked before a deployment from this node begins. Throws if it could not be finished. Returns whether this
   * node has to get one of the instances.
   * @default it can be deployed from anywhere
   */
  admit?(service: string): Promise<boolean>;
  /**
   * Finishes a deployment: so many instances have just been started. Gives what an operator should know.
   * @default there is nothing to finish
   */
  settle?(service: string, instances: number): Promise<readonly string[]>;
  /**
   * Asked before a node's instances end for good, all but `staying`. Throws why they have to stay, and what to do.
   * @default they may end at any time
   */
  dismiss?(nodeId: string, staying: number): Promise<void>;
  /** What it answers. Loads a document, none of the role's code. */
  schema(): Promise<Schema>;
  /** Loads the code; resolves to a role that has not begun. */
  load(): Promise<Role>;
}

/** The role of this name. Throws NOT_FOUND, with near names, for one that this program does not have. */
export function findRole(roles: readonly RoleEntry[], name: string): RoleEntry {
  const entry = roles.find((role) => role.name === name);
  if (entry !== undefined) return entry;
  const near = didYouMean(name, roles.map((role) => role.name));
  throw new CellError("NOT_FOUND", `this version of cell has no role ${name}.${near} Update cell on this node.`);
}

/** What a role answers when its service has the name `service`. */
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
