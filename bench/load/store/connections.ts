import { closeSync, fdatasyncSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { MIB } from "../../../lib/base/mod.ts";
import { connectService } from "../../../lib/service/mod.ts";
import { PEERS_DIRECTORY } from "../../harness/npm_competitors.ts";

/** What both stores can do. Each call goes to some member, as the store's own client chooses. */
export interface StoreConnection {
  write(key: string, value: Uint8Array, timeoutMs?: number): Promise<unknown>;
  /** In one transaction. */
  writeAll(keys: readonly string[], value: Uint8Array): Promise<unknown>;
  /** Linearizable. */
  read(key: string): Promise<Uint8Array | undefined>;
  close(): Promise<void> | void;
}

/** The store of this CELL_HOME. */
export async function connectCell(): Promise<StoreConnection> {
  const service = await connectService("consensus");
  return {
    write: (key, value, timeoutMs) =>
      service.call("write", [{ key, value }], timeoutMs === undefined ? undefined : { timeoutMs }),
    writeAll: (keys, value) => service.call("txn", [{ then: keys.map((key) => ({ op: "write", key, value })) }]),
    async read(key) {
      return (await service.call("read", [{ key }]) as { value: Uint8Array } | null)?.value;
    },
    close: () => service.close(),
  };
}

/** An etcd cluster, by gRPC. */
export async function connectEtcd(endpoints: readonly string[]): Promise<StoreConnection> {
  const peer = await import(join(PEERS_DIRECTORY, "etcd.mjs"));
  return peer.connectEtcd(endpoints) as StoreConnection;
}

/** The least that a durable write can take: bytes into a file that has its length, and a sync. */
export function openFloor(folder: string): StoreConnection {
  const file = openSync(join(folder, "floor"), "w");
  writeSync(file, new Uint8Array(MIB));
  let offset = 0;
  const refuse = () => Promise.reject(new Error("a file knows single writes only"));
  return {
    write(_, value) {
      writeSync(file, value, 0, value.length, offset);
      fdatasyncSync(file);
      offset = (offset + value.length) % (MIB - value.length);
      return Promise.resolve();
    },
    writeAll: refuse,
    read: refuse,
    close: () => closeSync(file),
  };
}
