/**
 * The fleet is the scheduler of kept services. It has one desired state for the whole cluster: which
 * services it keeps, in which release, how often and where.
 *
 * **No leader.** The state is a set of signed records, and every node has all of them. Every node computes the same placement
 * from them, and then does its own part only. Turned down: a scheduler led by Raft, which stops two boards exactly when one
 * dies (docs/internals/decisions/0062).
 *
 * **Records** (`core/record_types.ts`). A service has a *code* and a *size* record, so that a deploy and a scale on two sides
 * of a partition both survive. Any node may write them; the later one wins. Each node also has its own records: a *node
 * spec* with labels, capacity and managers, and a *node status* for each service that it has. A record goes out as a
 * gossip broadcast, and exchanges between two agents repair what that misses. Its writer's certificate travels with it.
 *
 * **Placement** (`core/placement.ts`) is weighted rendezvous hashing, with regions and zones before it. A missing node keeps
 * its replicas for `replace_after`. Nodes with data are chosen first.
 *
 * **Files** (`core/data_placement.ts`). A node's status says whether it has files of a name, also of one that is not kept. A
 * service with one replica runs on the node with its files, or waits for that node.
 *
 * **Copies** (`core/copy_placement.ts`). A service with `[cell.data]` runs on a node whose status says that its copy may take over.
 *
 * **Secrets** (`core/secret_changes.ts`). Each change of a secret has a record of its own. A release that lacks one is
 * written again with it, so secrets merge apart from code.
 *
 * **Hosts** (`core/site_claims.ts`). Each node signs the hosts and paths of its services, kept or not. The oldest claim wins.
 *
 * **Applications** (`core/app_journal.ts`). Records say which application has deployed a service, and what it was before.
 *
 * **A roll-out** (`core/rollout_waves.ts`) goes through the chosen nodes in waves of 1, 2, 4. Each node reads the
 * statuses of the nodes before it. One status that says "failed" takes every node back to the release before. The
 * writer or its deputy then signs the outcome into the code record (`core/record_endorser.ts`), and later failures undo nothing.
 *
 * **Species and canaries** (`core/old_species.ts`, `core/canary.ts`). A release lists the old species that run beside it on its
 * nodes. A canary is a first wave that callers on all nodes give a fixed share.
 *
 * **Invariants**, checked in the simulation:
 * - A node carries out a record only if its author and its signer are among its managers. Otherwise it leaves the service
 *   as it is.
 * - An instance ends as surplus only after every chosen node has reported its own as up.
 * - A service with one replica starts on no node without its files, if that node has heard of them and no user has said so.
 * - No node starts a release with a secret of which it knows that it was changed or removed.
 * - A node that starts runs no release before it has listened for newer records.
 * - A change is on the writer's disk before any node or the caller hears of it.
 * - Nodes that can reach each other come to the same records, and then to exactly the planned instances.
 *
 * **The parts.** `core/` decides, without I/O. `Fleet` connects it to the network and the disk, `DesiredStateEditor`
 * makes changes, and `FleetService` answers the agent's methods. Packages, secrets, leases and processes stand behind
 * `agent_interfaces.ts`.
 */
export {
  type Absence,
  absenceOf,
  AppJournal,
  type Candidate,
  type CodeRecord,
  type CopyHint,
  deployedSettings,
  type Ending,
  type FleetLeases,
  type ListedName,
  type LocalState,
  NO_VERSION,
  nodesWithWantedData,
  obeys,
  type Order,
  place,
  type Plan,
  publishClaims,
  recordedClaims,
  type Release,
  runningSpeciesOf,
  scoreOf,
  type SecretChange,
  type Signed,
  type SiteClaim,
  SiteOwners,
  siteText,
  type Sizing,
  type SupervisorPort,
} from "./core/mod.ts";
export { Fleet } from "./fleet.ts";
export { DesiredStateEditor } from "./desired_state_editor.ts";
export { FleetService } from "./fleet_service.ts";
export { canaryOf } from "./core/mod.ts";
export { assertCanaryRequest } from "./species_checks.ts";
export { readRepair } from "./read_repair.ts";
export { SecretMerger } from "./secret_merger.ts";
export type { RuleCheck } from "./deploy_scaling_rules.ts";
export type { ArtifactsPort, DeployPort, LeasePort, PreparedSettings, ReleaseArtifacts } from "./agent_interfaces.ts";
export { ownMachineLabels } from "./local_node_spec.ts";
export { sha256OfText } from "./sha256_of_text.ts";
