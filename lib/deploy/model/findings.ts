/**
 * A `question` is a warning of the plan that the user has to agree to, because the deploy opens or discards something.
 * A `warning` is something that the user may not want, a `note` explains, and a `detail` may be overlooked.
 */
export type FindingLevel = "question" | "warning" | "note" | "detail";

/** The code of each finding of a deploy, with its level. */
export const FINDING_LEVELS = {
  // The source and its build
  "build-command": "note",
  "build-note": "detail",
  "build-warning": "warning",
  "config-ignored": "warning",
  "parent-config-ignored": "question",
  "env-file-unread": "warning",
  "guards-kept": "note",
  "image-kept": "detail",
  "import-stale": "warning",
  "macro-expansion": "warning",
  "processes-ignored": "warning",
  "native-misfit": "warning",
  "platform-assumed": "warning",
  "untrusted-file": "warning",
  "variable-replaced": "warning",

  // The checks
  "allow-from-pending": "warning",
  "breaking-allowed": "warning",
  "capacity-unknown": "warning",
  "deploy-unfinished": "note",
  "event-problems-forced": "warning",
  "events-shared": "warning",
  "events-waiting": "warning",
  "imports-unknown": "warning",
  "majority-behind-router": "warning",
  "mixed-machines": "warning",
  "opens-port": "note",
  "owned-by-app": "note",
  "not-sticky": "warning",
  "password-missing": "warning",
  "password-pending": "warning",
  "port-warning": "warning",
  "secrets-deleted": "warning",
  "service-problem": "warning",
  "type-problems-forced": "warning",
  "used-service-unfit": "warning",

  // A change's effects on the service
  "advice-unavailable": "warning",
  "also-deployed-elsewhere": "warning",
  "author-unrecorded": "warning",
  "count-follows-load": "note",
  "database-kept": "warning",
  "files-discarded": "question",
  "files-elsewhere": "warning",
  "files-found": "warning",
  "no-backup": "note",
  "files-left-behind": "warning",
  "files-of-other-app": "warning",
  "files-separate": "warning",
  "files-unmigrated": "warning",
  "guards-unknown": "warning",
  "image-may-convert": "question",
  "load-rule-dropped": "note",
  "near-rule-dropped": "note",
  "no-preview": "note",
  "no-room-near-callers": "warning",
  "node-warning": "warning",
  "not-offered": "warning",
  "port-lost": "warning",
  "preview-warning": "warning",
  "protection-lost": "question",
  "sandbox-weak": "warning",
  "scaling-rule-idle": "warning",
  "settings-lost": "warning",
  "starts-empty": "note",
  "starts-filled": "note",
  "starts-stopped": "warning",
  "starts-without-variables": "warning",
  "trial-unvisited": "note",
  "volume-dropped": "question",
  "variables-unreadable": "question",

  // The target
  "backup-key-missing": "warning",
  "cluster-table-unused": "warning",
  "copies-dropped": "warning",
  "instances-share-node": "warning",
  "keep-changed": "note",
  "node-unfit": "note",
  "owner-not-public": "warning",
  "released-without-preview": "warning",
  "role-warning": "warning",
  "sending": "detail",
  "stay-up-overridden": "note",
  "store-founded": "note",
  "store-founding": "note",
  "store-fragile": "warning",
  "store-unavailable": "warning",
  "too-few-nodes": "warning",
  "would-adopt": "note",
  "would-swap": "note",

  // Stages
  "stage-finds-files": "warning",
  "stage-writes-outside": "warning",

  // The roll-out
  "backup-failing": "warning",
  "data-not-rewound": "note",
  "awaits-bundle": "note",
  "detached": "note",
  "file-problem": "warning",
  "image-missing": "warning",
  "left-after-failure": "note",
  "node-absent": "note",
  "release-warning": "warning",
  "service-note": "note",
  "species-still-called": "warning",

  // The look at the result
  "crashed": "warning",
  "data-outside-volume": "warning",
  "keeps-crashing": "warning",

  // Applications
  "adopted": "note",
  "app-unnamed": "warning",
  "generated-secret": "note",
  "generated-secret-unfit": "warning",
  "stage-removal-incomplete": "warning",
  "stays-removed": "warning",
} as const satisfies Record<string, FindingLevel>;

/** Identifies a kind of finding. Decisions read the code, never the text. */
export type DeployFindingCode = keyof typeof FINDING_LEVELS;

/** Something that a user should know about a deploy. */
export interface DeployFinding {
  readonly code: DeployFindingCode;
  /** Undefined if it concerns no single service, or a source whose name is not known yet. */
  readonly service: string | undefined;
  readonly text: string;
}
