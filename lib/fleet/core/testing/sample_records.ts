import {
  type CodeRecord,
  type Conflict,
  type ExtensionRecord,
  NO_VERSION,
  type NodeSpec,
  type NodeStatus,
  type Release,
  type SecretRecord,
  type SizeRecord,
} from "../mod.ts";
import { DEFAULT_SIZING } from "../service_record_edits.ts";

export const SAMPLE_TIME_MS = 1_800_000_000_000;

const RELEASE: Release = {
  id: "0101010101010101",
  number: 1,
  package: "aa".repeat(32),
  species: "43b65f22f752336b",
  settings: undefined,
  again: 0,
  createdAtMs: SAMPLE_TIME_MS - 1000,
};

export const SAMPLE_CODE: CodeRecord = {
  kind: "code",
  id: "0202020202020202",
  parent: RELEASE.id,
  generation: 2,
  phase: "rolling",
  releases: [
    { ...RELEASE, id: "0202020202020202", number: 2, package: "bb".repeat(32), settings: "cc".repeat(32) },
    RELEASE,
  ],
  lastNumber: 2,
  observeMs: 2000,
  failure: undefined,
};

export const SAMPLE_SIZE: SizeRecord = {
  ...DEFAULT_SIZING,
  kind: "size",
  id: "0303030303030303",
  parent: NO_VERSION,
  generation: 1,
  keep: 3,
  spread: "region",
  where: ["disk=ssd"],
  moves: [{ node: "dd".repeat(16), replicas: 1 }],
  movesId: "0404040404040404",
  maxReplicas: 5,
};

export const SAMPLE_NODE_SPEC: NodeSpec = {
  kind: "node",
  region: "eu",
  zone: "a",
  preset: "lan",
  capacity: 0.9,
  isDrained: false,
  labels: { disk: "ssd" },
  managers: ["*"],
  sealKey: new Uint8Array(32).fill(0xee),
};

export const SAMPLE_NODE_STATUS: NodeStatus = {
  kind: "holding",
  isHeld: true,
  isSettled: true,
  isDraining: false,
  isLeaving: false,
  hasLease: false,
  hasData: true,
  isDataWanted: true,
  isByHand: false,
  movesId: NO_VERSION,
  isTakenOver: false,
  isBack: false,
  release: RELEASE.id,
  number: 1,
  size: SAMPLE_SIZE.id,
  restarts: 0,
  share: 1,
  replicas: 1,
  up: 1,
  sinceMs: SAMPLE_TIME_MS - 900,
  emptyAfter: "",
  attempt: { state: "skipped", release: SAMPLE_CODE.id, reason: "the disk is full" },
};

export const SAMPLE_CONFLICT: Conflict = {
  kind: "code-conflict",
  winner: SAMPLE_CODE.id,
  node: "bob",
  change: "release 2",
  atMs: SAMPLE_TIME_MS - 1,
};

export const SAMPLE_EXTENSION: ExtensionRecord = {
  kind: "extension",
  type: "example",
  version: 1,
  key: "hello",
  atMs: SAMPLE_TIME_MS - 1,
  payload: Uint8Array.of(1, 2, 3),
};

export const SAMPLE_SECRET: SecretRecord = {
  kind: "secret",
  release: SAMPLE_CODE.id,
  phase: "rolling",
  service: "hello",
  life: 0,
  name: "DB_PASSWORD",
  value: { atMs: SAMPLE_TIME_MS - 1, settings: "cc".repeat(32), mayAdd: true },
  earlier: { atMs: SAMPLE_TIME_MS - 2000, settings: undefined, mayAdd: true },
};
