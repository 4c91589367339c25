import { KIB, MIB, MINUTE } from "../../base/mod.ts";
import type { PeerMethod } from "./peer_method.ts";

/** How often the key of one place can be changed. Each earlier key costs an owner of data one run of scrypt. */
export const EARLIER_BACKUP_KEYS_MAX = 64;

const service = { name: "service", type: { kind: "string", maxLength: 128 } } as const;
const path = { kind: "string", maxLength: 1 * KIB } as const;
/** The writer refuses another generation than its own, because the caller would use an outdated key. */
const folder = [service, { name: "generation", type: path }] as const;
const object = [...folder, { name: "name", type: path }] as const;
const content = { kind: "bytes", maxLength: 12 * MIB } as const;
const text = { kind: "string", maxLength: 64 * KIB } as const;
const time = { kind: "number", minimum: 0, maximum: Number.MAX_SAFE_INTEGER } as const;
/** An object passes the caller's uplink, and then the storage's own attempts. */
const common = { from: "agent", idempotent: true, timeoutMs: 10 * MINUTE } as const;

/**
 * The methods of the cluster's backup. Only the writer and its deputy may call `sealedForBackup` and `backupProgress`. With
 * the methods that name a service, the owner of its data reaches its folder. The writer or the deputy answers those only
 * for a node that has the service, and may read its secrets.
 */
export const BACKUP_METHODS = {
  /** Returns an envelope, also sealed for the backup's key; empty if this node cannot open it. */
  sealedForBackup: {
    from: "agent",
    idempotent: true,
    params: [{ name: "id", type: path }, { name: "publicKey", type: { kind: "bytes", maxLength: 32 } }],
    result: content,
  },
  /** Streams a `FolderProgress` for each folder of this node. An empty text or the time 0 stands for none. */
  backupProgress: {
    since: "0.5.0",
    from: "agent",
    params: [],
    result: {
      kind: "object",
      properties: {
        service: { type: service.type },
        hostPath: { type: text },
        completeAtMs: { type: time },
        problem: { type: text },
        isOutsideVolumes: { type: { kind: "boolean" } },
      },
    },
    resultStream: true,
  },
  /** Gives the deputy the writer's settings as JSON, and its time of completeness or 0. */
  briefBackupDeputy: {
    since: "0.5.0",
    from: "agent",
    idempotent: true,
    params: [{ name: "settings", type: text }, { name: "wholeAtMs", type: time }],
    result: { kind: "undefined" },
  },
  /** Returns the deputy's `ClusterBackupStatus.written` as JSON. */
  backupDeputyStatus: {
    since: "0.5.0",
    from: "agent",
    idempotent: true,
    params: [],
    result: { kind: "string", maxLength: 4 * MIB },
  },
  /** Returns the key of the service's folder. */
  backupSecret: { from: "agent", idempotent: true, params: [...folder], result: path },
  /** Returns the keys that the folder had before. */
  earlierBackupSecrets: {
    since: "0.5.0",
    from: "agent",
    idempotent: true,
    params: [...folder],
    result: { kind: "array", items: path, maxItems: EARLIER_BACKUP_KEYS_MAX },
  },
  putBackupObject: { ...common, params: [...object, { name: "bytes", type: content }], result: { kind: "undefined" } },
  /** Returns the object, or nothing if it is missing. */
  getBackupObject: { ...common, params: [...object], result: { kind: "array", items: content, maxItems: 1 } },
  hasBackupObject: { ...common, params: [...object], result: { kind: "boolean" } },
  removeBackupObject: { ...common, params: [...object], result: { kind: "undefined" } },
  /** Streams the objects below the folder `name`. */
  listBackupObjects: {
    from: "agent",
    params: [...object],
    result: { kind: "object", properties: { name: { type: path }, storedAtMs: { type: time } } },
    resultStream: true,
  },
} as const satisfies Record<string, PeerMethod>;
