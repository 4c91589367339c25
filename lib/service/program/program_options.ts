import type { TreeWatcher } from "../../host/sys/mod.ts";
import type { Handler } from "../../rpc/mod.ts";
import type { Exports } from "../loader/mod.ts";
import type { ProgramSettings } from "../proxy_protocol/mod.ts";
import type { ChildOptions } from "./child_program.ts";
import type { HealthCheck } from "./health_checks.ts";
import type { HealthCommand } from "./health_command.ts";
import type { TunnelsOptions } from "./used_services.ts";

/** The TypeScript entry of a service. */
export interface ProgramEntry {
  load(): Promise<Exports>;
  /** Creates the RPC handlers for the entry's typed methods. Undefined if the entry has no methods. */
  readonly handlersOf: ((exports: Exports) => Record<string, Handler>) | undefined;
}

/** The options of `startProgram`. */
export interface ProgramOptions extends TunnelsOptions, Pick<ChildOptions, "interceptor" | "failureAdvice"> {
  readonly settings: ProgramSettings;
  /** The TypeScript entry; undefined for a foreign program and for a static site. */
  readonly entry: ProgramEntry | undefined;
  /** A command that runs in the container until it succeeds, before the program is ready. After 10 s the start goes on. */
  readonly afterStart?: readonly string[] | undefined;
  /** Where the command and the static files are found. */
  readonly filesFolder: string;
  /** See `HttpOptions.assetFolder`. */
  readonly assetFolder?: string | undefined;
  readonly workingFolder: string;
  /** Creates the service's data folder and returns its path, which replaces the placeholder `{data}`. */
  dataFolder(): string;
  /** The folder that no second process of a database may use; undefined for other services. */
  readonly exclusiveFolder: string | undefined;
  /** Aborts shortly before this process is killed. The program then gets its `stop_signal`, whatever calls are open. */
  readonly lastChance?: AbortSignal;
  readonly startTimeoutMs: number;
  /** Aborts when the start is out of time. */
  readonly startDeadline: AbortSignal;
  /** Whether a broken start (see `StartErrors`) is given up before `startDeadline`. @default false */
  readonly givesUpEarly?: boolean;
  /** Whether an image without a declared port is ready only when it listens at some port. @default false */
  readonly mustListen?: boolean;
  /** Whether a public node may open the ports of `[cell.ports]` for this instance. @default false */
  readonly hasVisitors?: boolean;
  /** Returns the watcher that kills this process's descendants when this process ends. */
  watcher(): TreeWatcher;
  /** Logs what the children have printed so far. */
  flushOutput(): void;
}

/** The RPC handlers that forward HTTP requests or TCP connections to a program, and the program's health check. */
export interface Front {
  readonly handlers: Record<string, Handler>;
  readonly check?: HealthCheck;
  /** Replaces `check` once the program is ready. */
  readonly laterCheck?: HealthCheck;
  /** It is part of both checks, but the caller has to make it `follow` the program. */
  readonly healthCommand?: HealthCommand;
  /** Whether any HTTP request is still waiting for the headers of the program's response. */
  readonly isAwaited?: () => boolean;
  /** Whether the handlers forward to the program's port. */
  readonly usesPort?: boolean;
  close?(): void;
}
