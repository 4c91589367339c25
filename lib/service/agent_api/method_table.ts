import type { AgentApi } from "./supervision_api.ts";
import type { ClusterApi } from "./cluster_api.ts";
import type { EventsApi } from "./events_api.ts";
import type { FleetApi } from "./fleet_api.ts";
import type { AuthorityApi } from "./authority_api.ts";
import type { ReadingsApi } from "./process_counters_api.ts";
import type { RegistryApi } from "./registry_api.ts";
import type { SandboxApi } from "./sandbox_api.ts";
import type { ScalingApi } from "./scaling_api.ts";
import type { SecretsApi } from "./secrets_api.ts";

/** The methods of the service `nucleus`. */
export type AgentMethods =
  & AgentApi
  & SandboxApi
  & ScalingApi
  & ClusterApi
  & FleetApi
  & SecretsApi
  & RegistryApi
  & AuthorityApi
  & ReadingsApi
  & EventsApi;

/** What holds for a method besides its types. */
interface Use {
  /** A second execution changes nothing, so a call that may have run is made again. */
  readonly idempotent?: true;
  /**
   * Commands and agents of this node's managers may call it. The other methods belong to this node's own processes, or
   * decide which cluster it is in.
   */
  readonly remote?: true;
  /** Every process of a service may need it: it stands in the small schema that workers load. */
  readonly process?: true;
  /** Whether sandboxed workers and their children may call it. @default only if it is a `process` method */
  readonly sandboxed?: boolean;
}

/** Every method of the agent. A new one needs a row here, its declaration, and `make vectors`. */
export const METHODS: { readonly [Method in keyof AgentMethods]: Use } = {
  activate: { idempotent: true, remote: true, process: true },
  addRecoveryKey: { remote: true },
  advertise: { process: true },
  awaitTurn: { idempotent: true, process: true },
  borrow: {},
  capacity: { idempotent: true, remote: true },
  cluster: { idempotent: true, remote: true, process: true },
  coordinates: { idempotent: true, remote: true },
  createToken: { remote: true },
  credentials: { process: true },
  credentialsWithRoots: { process: true },
  deadLetters: { idempotent: true, remote: true },
  demote: { remote: true },
  deploy: { remote: true },
  deployCanary: { remote: true },
  deployScaled: { remote: true },
  discover: { idempotent: true, remote: true, process: true },
  drain: { remote: true },
  dropEvent: { remote: true },
  endsForPort: { idempotent: true, remote: true },
  eventParties: { idempotent: true, remote: true, process: true },
  eventsStatus: { idempotent: true, remote: true },
  fleet: { idempotent: true, remote: true },
  follow: { remote: true },
  followKept: { remote: true },
  gap: { idempotent: true, remote: true },
  health: { idempotent: true, remote: true },
  heartbeat: { idempotent: true, process: true },
  holders: { idempotent: true, remote: true },
  install: { remote: true },
  instances: { idempotent: true, remote: true },
  join: {},
  keep: { remote: true },
  kept: { idempotent: true, remote: true },
  keptFailure: { idempotent: true, remote: true },
  leave: { idempotent: true },
  logs: { remote: true },
  lookup: { idempotent: true, process: true },
  measureRtt: { idempotent: true, remote: true },
  members: { idempotent: true, remote: true, process: true },
  move: { remote: true },
  offerEvents: { process: true, sandboxed: false },
  offerHeartbeatPage: { idempotent: true, process: true },
  origins: { idempotent: true, remote: true },
  portNews: { idempotent: true, remote: true },
  promote: { idempotent: true, remote: true },
  publishEvents: { idempotent: true, remote: true, process: true },
  reach: { idempotent: true, process: true },
  readings: { idempotent: true, remote: true },
  register: { idempotent: true, process: true },
  remove: { remote: true },
  removeMember: { idempotent: true, remote: true },
  removeWithKey: { idempotent: true },
  reportLoad: { process: true },
  mayFinish: { process: true },
  restart: { remote: true },
  retryEvent: { remote: true },
  revokeToken: { idempotent: true, remote: true },
  rollback: { remote: true },
  sandboxes: { idempotent: true, remote: true },
  scale: { idempotent: true, remote: true },
  scaleByLoad: { idempotent: true, remote: true },
  scaling: { idempotent: true, remote: true },
  secrets: { idempotent: true, remote: true },
  services: { idempotent: true, process: true },
  setSecret: {},
  shutdown: { remote: true },
  speciesSchema: { idempotent: true, remote: true, process: true },
  status: { idempotent: true, remote: true },
  stop: { idempotent: true, remote: true },
  storePackage: { remote: true },
  takeName: { idempotent: true, process: true },
  tokens: { idempotent: true, remote: true },
  tunnel: {},
  undrain: { idempotent: true, remote: true },
  watch: { remote: true, process: true },
  whereabouts: { idempotent: true, remote: true },
};

/** The methods that a sandboxed worker may call. */
export const SANDBOX_METHODS: ReadonlySet<string> = new Set(
  Object.entries(METHODS).filter(([, use]) => use.sandboxed ?? use.process).map(([method]) => method),
);
