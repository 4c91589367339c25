/**
 * The fleet is the scheduler. It has one desired state for the whole cluster, also a cluster of one: which services run,
 * in which release, with how many replicas, and where. In names, `kept` means that the fleet has a service, and `byHand`
 * that it is a node's own, as a role or an installed package is.
 *
 * **No leader.** The state is a set of signed records, and every node has all of them. Every node computes the same
 * placement from them, and then applies only its own part. A scheduler led by Raft was rejected, because in a two-node
 * cluster it stops exactly when a node dies (docs/internals/decisions/0062).
 *
 * **Records** (`core/record_types.ts`). A service has a *code* and a *size* record, so that a deploy and a scale on two
 * sides of a partition both survive. Any node may write them; the later write wins. Each node also has its own records:
 * a *node spec* with labels, capacity and managers, and a *node status* for each service that it has. A record is
 * broadcast by gossip, and anti-entropy exchanges between two agents repair any loss. The writer's certificate is sent
 * with the record.
 *
 * **Placement** (`core/placement.ts`) spreads replicas over regions and zones, and then uses weighted rendezvous
 * hashing. A missing node keeps its replicas for `replace_after`. Nodes with data are chosen first.
 *
 * **Pins** (`core/pinned_placement.ts`). A service without placement has one condition for each node on which it was
 * deployed. No node stands in for those, and secrets and images follow the conditions (docs/internals/decisions/0132).
 *
 * **Files** (`core/data_placement.ts`). A node's status reports whether the node has data files of a service, even of a
 * node's own. A service with one replica runs on the node with its files, or waits for that node.
 *
 * **Copies** (`core/copy_placement.ts`). A service with `[cell.data]` runs on a node whose status reports that its copy
 * may take over. A suspect owner counts as failed as soon as its lease has expired (`core/suspect_owner_watch.ts`).
 * With a short lease, an owner is also suspect once a copy has not heard it for a lease (`core/silent_owner_watch.ts`).
 *
 * **Secrets** (`core/secret_changes.ts`). Each change of a secret has its own record. A release that lacks a change is
 * republished with it, so secrets merge independently of code.
 *
 * **Hosts** (`core/site_claims.ts`). Each node signs claims to the HTTP hosts and paths of all services that it runs.
 * Claims to public TCP ports follow the same rules (`core/port_claims.ts`).
 * The oldest claim wins.
 *
 * **Applications** (`core/app_journal.ts`). Records store which application deployed a service, and the service's
 * previous state.
 *
 * **Extensions** (`core/extensions.ts`) carry every further fact: nodes store and forward a type that they do not know.
 * Older facts travel in fields that were meant for something else, and only the codecs (`core/*_codec.ts`) see that.
 *
 * **A roll-out** (`core/rollout_waves.ts`) updates the chosen nodes in waves of 1, 2, 4. Each node reads the statuses
 * of the nodes in earlier waves. A single "failed" status reverts every node to the previous release. The writer or its
 * substitute then signs the outcome into the code record (`core/record_endorser.ts`), and later failures undo nothing.
 * A rollback is a roll-out with a single wave (`core/rollback_trial.ts`).
 *
 * **Species and canaries** (`core/old_species.ts`, `core/canary.ts`). A release lists the old species that run beside
 * it on its nodes. A canary is a first wave to which callers on all nodes send a fixed share of their calls.
 *
 * **Invariants**, checked in the simulation:
 * - A node applies a record only if the record's author and signer are among the node's managers. Otherwise it leaves
 *   the service as it is.
 * - A surplus instance stops only after every chosen node has reported its own instances as up.
 * - A node does not start a single-replica service if it knows that the files are elsewhere, unless a user has asked
 *   for that.
 * - No node starts a release with a secret that it knows was changed or removed.
 * - A starting node waits for newer records before it runs any release.
 * - A change is on the writer's disk before the caller or any other node sees it.
 * - Nodes that can reach each other converge on the same records, and then on exactly the planned instances.
 *
 * **The parts.** Each imports only parts that stand above it in this list.
 *
 *     core/         decides, without I/O
 *     artifacts/    brings packages and sealed secrets to the nodes that need them
 *     exactly_one/  holds the lease of a service that must never run twice
 *
 * `FleetDriver` connects the core to the network and the disk, `DesiredStateEditor`
 * makes changes, and `FleetService` implements the agent's methods. Packages, secrets, leases and processes are
 * accessed through `agent_interfaces.ts`. The rest of the agent knows the driver as `Fleet`: it subscribes to changes,
 * and reads the records through a `FleetView`.
 */
export {
  type Absence,
  type AppJournal,
  type Candidate,
  type CodeRecord,
  type CopyHint,
  deployedSettings,
  type DesiredState,
  type Ending,
  type ExtensionType,
  isPinned,
  isPinnedTo,
  isStoppedOn,
  type ListedName,
  type LocalState,
  type MemberNode,
  NO_VERSION,
  nodesWithWantedData,
  obeys,
  type Order,
  place,
  type Plan,
  portClaim,
  portOf,
  type Release,
  runningSpeciesOf,
  scoreOf,
  type SecretChange,
  type Signed,
  type SiteClaim,
  SiteOwners,
  type SiteStatement,
  siteText,
  type Sizing,
  started,
  type SupervisorPort,
  unfitness,
} from "./core/mod.ts";
export { FleetDriver } from "./fleet_driver.ts";
export type { Fleet } from "./fleet_interface.ts";
export { DesiredStateEditor } from "./desired_state_editor.ts";
export { FleetService } from "./fleet_service.ts";
export { canaryOf, isPublicNode, LAPTOP_LABEL } from "./core/mod.ts";
export { SecretMerger } from "./secret_merger.ts";
export type { RuleCheck } from "./deploy_scaling_rules.ts";
export {
  type Adoption,
  type ArtifactsPort,
  type DeployPort,
  type PreparedSettings,
  type ReleaseArtifacts,
} from "./agent_interfaces.ts";
export { ownMachineLabels } from "./local_node_spec.ts";
export { mergeRecordFiles, pinnedServicesIn } from "./record_file.ts";
export { replaceGrants } from "./restored_grants.ts";
export { sha256OfText } from "./sha256_of_text.ts";
export type { FleetView } from "./fleet_view.ts";
export { ACCESS_GRANT, type GrantVersion, hasHadGrants } from "./access_grants.ts";
export { hasLeftFiles, markLeftFiles } from "./left_files.ts";
export { EXTENSION_PAYLOAD_BYTES_MAX } from "./core/mod.ts";
