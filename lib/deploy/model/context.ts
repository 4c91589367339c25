import type { RpcClient } from "../../rpc/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import type { StoreClient } from "../../store/client/mod.ts";
import type { DeployEvent } from "./events.ts";

/** The receiver of events. */
export interface Reporter {
  /** Hands an event over. Await the result if the work must not go on before the event has been handled. */
  emit(event: DeployEvent): void | Promise<void>;
}

/** The context of any change of a service. */
export interface Context extends Reporter {
  /** The agent of this node, or of the node that the option `on` names. */
  readonly agent: AgentClient;
  /** The session with the server under `--remote`. The agent then has another home than this process. */
  readonly remote:
    | { readonly client: RpcClient; readonly hostOption: string | undefined; readonly isLimited?: boolean }
    | undefined;
}

/** The context that a program gives to `plan` and `execute`. */
export interface DeployContext extends Context {
  /** The lock of the application, if this deploy is a step of a command that has it. */
  readonly heldLock?: (AsyncDisposable & { confirm(): Promise<void> }) | undefined;
  /** The role that serves the store. */
  storeRole(): RoleEntry;
  /** Whether a person would see a new backup key, and no log would keep it. */
  canShowKey(): boolean;
  openStore(): Promise<StoreClient>;
  /** Connects to the node on which `cell exec` would run a command of the service. */
  connectToServiceNode(service: string): Promise<AgentClient>;
  /** Returns the command line that runs a hidden command of this program. */
  selfCommand(name: string): string[];
  /** Writes the types of a source's dependencies from the registry, and installs them unless `isDeferred`. */
  provideDependencies(
    path: string,
    name: string | undefined,
    options: { dryRun?: true | undefined; node?: string | undefined; isDeferred?: boolean },
  ): Promise<void>;
}
