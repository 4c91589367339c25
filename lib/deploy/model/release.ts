import type { AppNames } from "../../base/mod.ts";
import type { BuildStage, BuiltPackage } from "../../package/mod.ts";
import type { DeployChange, DeployPreview, DeployRequest, KeepRequest, Member } from "../../service/agent_api/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";

/** The input of `cell deploy`: the path of a file or folder, or a role. */
export type DeploySource = string | RoleEntry;

/** A source, and the name that it is deployed under. */
export interface Release {
  mode: DeployRequest["mode"];
  /** A file, a folder with a cell.toml or an obvious entry, or a role. */
  source: DeploySource;
  /** The service's name. @default the name in cell.toml, else that of the file or the role */
  name?: string | undefined;
  /** Undefined in production. */
  stage?: BuildStage | undefined;
  /** The application whose folder has the source. With a prefix, `name` has it too. */
  app?: AppNames | undefined;
  /** Whether it is deployed with its whole application. */
  isInApp?: boolean;
}

/** A release that has been built. */
export interface Prepared extends Release {
  readonly built: BuiltPackage;
  /** Only the cluster gets the fields of a placement. */
  readonly request: KeepRequest;
  /** Whether the deploy founds a missing store before this release. */
  readonly foundsStore?: boolean;
}

/**
 * A change of a setting as the user sees it. If it turns off an option that restricts a built-in role, such as
 * `--tokens`, `opens` describes what the role may do afterwards.
 */
export type NamedChange = DeployChange & { opens?: string };

/** One node's share of a role's instances. */
export interface Share {
  readonly member: Member;
  readonly counts: Pick<DeployRequest, "replicas" | "minReplicas" | "maxReplicas">;
}

/** The nodes of a role that is deployed to several at once. */
export interface Spreading {
  readonly shares: readonly Share[];
  /** The nodes that get no share because they cannot be reached. */
  readonly away: readonly Member[];
}

/** The nodes of a service without placement, by id. */
export interface PinnedTarget {
  readonly nodes: readonly string[];
  /** The node that the deploy adds, or whose instances it sets. */
  readonly named: string | undefined;
}

/** Who takes a release: the cluster, or for a node's own service the agent's node, or each node of `spread`. */
export type Target =
  | { readonly kind: "cluster"; readonly pinned?: PinnedTarget }
  | { readonly kind: "node"; readonly spread?: Spreading };

/** A release whose target has said what it would change. */
export interface PreviewedRelease extends Prepared {
  readonly target: Target;
  readonly preview: DeployPreview;
  /** For a role on several nodes, the previews that `preview` adds up, by the name of their node. */
  readonly nodePreviews?: ReadonlyMap<string, DeployPreview>;
}
