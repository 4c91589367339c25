/** The features that Cell has gained since its first version. A node has a label for each feature that it knows. */
import { tooOldFor } from "./cell_versions.ts";

interface Feature {
  readonly label: string;
  /** The feature in a message about a node that lacks it. */
  readonly name: string;
  /** The `format` of a manifest that needs the feature. */
  readonly format?: number;
}

/**
 * The features, the most important label first. A version since 0.3.0 is one feature, which stands for all of its keys.
 * Labels and formats are released, and never change.
 */
const FEATURES = {
  programs: { label: "_programs", name: "programs, HTTP and TCP" },
  data: { label: "_data", name: "[cell.data]", format: 4 },
  beforeRelease: { label: "_before", name: "before_release", format: 7 },
  schedules: { label: "_cron", name: "schedules", format: 5 },
  stages: { label: "_stage", name: "stages", format: 6 },
  species: { label: "_species", name: "--parallel and --canary" },
  "0.3.0": { label: "_format8", name: "this release, which needs Cell 0.3.0", format: 8 },
  "0.4.0": { label: "_format9", name: "this release, which needs Cell 0.4.0", format: 9 },
  "0.5.0": { label: "_format10", name: "this release, which needs Cell 0.5.0", format: 10 },
} satisfies Record<string, Feature>;
const ROWS = Object.values<Feature>(FEATURES).map((row) => ({ ...row, condition: `${row.label}=1` }));

/** The name of a feature. */
export type NodeFeature = keyof typeof FEATURES;

/** The labels of a node that knows all features. */
export const FEATURE_LABELS: { readonly [key: string]: string } = Object.fromEntries(
  ROWS.map(({ label }) => [label, "1"]),
);

/** The features that have a format, the oldest format first. */
export const GUARDS: readonly { readonly condition: string; readonly format?: number }[] = ROWS
  .filter(({ format }) => format !== undefined).sort((one, other) => one.format! - other.format!);

/** Whether a version of Cell, or another name, is a feature. */
export function isNodeFeature<Name extends string>(name: Name): name is Name & NodeFeature {
  return name in FEATURES;
}

/** Returns the placement condition that selects the nodes with a feature. */
export function conditionFor(feature: NodeFeature): string {
  return `${FEATURES[feature].label}=1`;
}

/** Returns the phrase after the name of a node that does not meet a feature's condition; undefined for any other. */
export function lackedFeatureText(unmet: string): string | undefined {
  const row = ROWS.find(({ condition }) => condition === unmet);
  return row && tooOldFor(row.name);
}
