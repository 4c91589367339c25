/** The agent's methods for applications: part of `AgentMethods`. An application in a stage is named APP/STAGE. */
import type { KeepAnswer } from "./fleet_api.ts";

/** A service that an application has deployed, with the last deploy that has changed it. */
export interface AppMember {
  service: string;
  app: string;
  /** Whether the cluster maintains the service. False once it is removed, and while it has no release. */
  isKept: boolean;
  /** Whether the last application deploy that changed the service is still running, or was interrupted. */
  isPending: boolean;
  /** The sequence number of the last finished application deploy that changed the service; 0 if none has. */
  deploy: number;
  /** The step of the application deploy in which the service was deployed. */
  step: number;
  /**
   * The service's release before the last application deploy that changed it; null if that deploy created the service.
   */
  releaseBefore: number | null;
}

/** A service of a node whose package was built in an application's folder, with the application or alone. */
export interface PackagedApp {
  service: string;
  app: string;
  /** Whether the package was built with `[app] prefix = true`. */
  hasPrefix: boolean;
}

/** The dependencies of a deployed service on other services. */
export interface ServiceImports {
  service: string;
  /**
   * The method names that the service imports, by the service that has them. "*" means all methods, and "[cell.tcp]"
   * means a TCP dependency declared in `uses`.
   */
  imports: { [service: string]: string[] };
  /** The species of each service whose recorded types the code was built against. */
  species?: { [service: string]: string };
  /** The same facts for each release of a service that this node has beside the current one. */
  beside?: { imports: { [service: string]: string[] }; species: { [service: string]: string } }[];
}

/**
 * The agent's methods for applications. The deploying command holds the application's lock, and calls `keep` for each
 * service.
 */
export interface AppsApi {
  /** The services of all applications, sorted by name. */
  appMembers(): Promise<AppMember[]>; // @remote @idempotent
  /** The applications that the packages of this node's services name; with `services`, only of those. */
  packagedApps(services?: string[]): Promise<PackagedApp[]>; // @remote @idempotent
  /** The application whose secrets wait on this node for a service's first release; null if there is none. */
  waitingApp(service: string): Promise<string | null>; // @remote @idempotent
  /** Records the application of the secrets that wait for a service, if there are any. */
  setWaitingApp(service: string, app: string): Promise<void>; // @remote @idempotent
  /**
   * Takes and renews the lock of an application. It answers each heartbeat: with null if the caller has the lock, else with the
   * name of the node through which another command has it. The lock ends with the call, or after 30 s without a heartbeat.
   */
  lockApp(app: string, heartbeats: AsyncIterable<boolean>): AsyncGenerator<string | null, void, void>; // @remote
  /**
   * Records the releases and settings of services that are about to change. Step 0 first closes an interrupted deploy. Throws
   * ALREADY_EXISTS for the services of another application.
   */
  beginAppStep(app: string, step: number, services: string[]): Promise<void>; // @remote @idempotent
  /**
   * Records the application's deploy in progress as its last finished deploy. `services` are the services that belong
   * to the application from now on.
   */
  finishAppDeploy(app: string, services: string[]): Promise<void>; // @remote @idempotent
  /** Discards the record of an unfinished application deploy for `services`, after they were rolled back. */
  cancelAppDeploy(app: string, services: string[]): Promise<void>; // @remote @idempotent
  /**
   * Restores a service's release and settings from before its `AppMember` deploy; for a pending deploy, from before its
   * latest run.
   *
   * Returns null if the deploy created the service. If the deploy is pending, the service is then removed and its
   * secrets wait for the next deploy; if it is finished, the service is stopped.
   *
   * A service stays `exactly-one` while its code changes. A second call after the roll-out restores its replica count.
   */
  restoreAppMember(app: string, service: string): Promise<KeepAnswer | null>; // @remote
  /**
   * Returns the sorted names of a stage's services, including removed ones, that have a folder in `data/` or a data
   * replica on this node.
   */
  stageData(stage: string): Promise<string[]>; // @remote @idempotent
  /**
   * Deletes this node's data folder and data replica of a removed service that belonged to a stage, once its processes
   * have ended. Throws FAILED_PRECONDITION for any other service.
   */
  deleteStageData(service: string): Promise<void>; // @remote @idempotent
  /** The imports of the cluster's services and of this node's own, as far as their packages can be read. */
  serviceImports(): Promise<ServiceImports[]>; // @remote @idempotent
}
