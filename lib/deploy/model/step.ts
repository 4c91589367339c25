import type { SecretReceiver, StageTerms } from "../../service/agent_api/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import type { PreviewedRelease } from "./release.ts";

/** One action of a plan. Only `release` is undone if the deploy fails. */
export type Step =
  /** Makes the image of a release ready on its nodes. */
  | { readonly kind: "ship-image"; readonly release: PreviewedRelease }
  /** Gives services their generated secrets. Only those in `made` may get a new value. */
  | {
    readonly kind: "provide-secrets";
    readonly app: string;
    /** The application with its stage, such as `shop/qa`. */
    readonly scopedApp: string;
    readonly made: string[];
    readonly receivers: SecretReceiver[];
  }
  /** Gives the services of APP/STAGE the secrets that were set for patterns of stages. */
  | { readonly kind: "provide-pattern-secrets"; readonly app: string; readonly services: readonly string[] }
  | { readonly kind: "set-terms"; readonly terms: StageTerms }
  | { readonly kind: "stop"; readonly services: readonly string[] }
  /** Copies production's data to the `filled` services of a stage, and scrubs it. `waves` has all its services. */
  | {
    readonly kind: "fill-stage";
    readonly terms: StageTerms;
    readonly filled: readonly string[];
    readonly at: Date | undefined;
    readonly waves: readonly (readonly PreviewedRelease[])[];
  }
  | { readonly kind: "start"; readonly waves: readonly (readonly string[])[] }
  /** Installs the services from the registry that the build has chosen. */
  | { readonly kind: "install-dependencies"; readonly path: string; readonly name: string }
  /** Creates the store, which `service` needs, unless the cluster has one. */
  | { readonly kind: "found-store"; readonly service: string }
  /** Prepares a role for the end of all but `remaining` of its instances on the node. */
  | { readonly kind: "decommission"; readonly role: RoleEntry; readonly service: string; readonly remaining: number }
  /** Rolls the releases of one wave out together. Waves count from 0. */
  | { readonly kind: "release"; readonly wave: number; readonly releases: readonly PreviewedRelease[] }
  /** Records that an application's deploy is complete after `waves` waves, and which services it removes. */
  | {
    readonly kind: "commit";
    readonly app: string;
    readonly waves: number;
    readonly services: string[];
    readonly removed: string[];
  }
  | { readonly kind: "remove"; readonly services: readonly string[] };
