import type { PeerApi } from "../../cluster/peer_api/mod.ts";
import type { Storage, StoredObject } from "../../data/backup/mod.ts";

/** A service's folder of the cluster's backup, which its owner reaches through the agent of the writer or its deputy. */
export class PeerStorage implements Storage {
  constructor(
    private readonly writer: () => PeerApi,
    private readonly service: string,
    private readonly generation: string,
  ) {}

  async put(name: string, bytes: Uint8Array): Promise<void> {
    await this.writer().putBackupObject(this.service, this.generation, name, bytes);
  }

  async get(name: string): Promise<Uint8Array | undefined> {
    return (await this.writer().getBackupObject(this.service, this.generation, name))[0];
  }

  async has(name: string): Promise<boolean> {
    return await this.writer().hasBackupObject(this.service, this.generation, name);
  }

  async *list(folder: string): AsyncGenerator<StoredObject> {
    yield* this.writer().listBackupObjects(this.service, this.generation, folder);
  }

  async remove(name: string): Promise<void> {
    await this.writer().removeBackupObject(this.service, this.generation, name);
  }
}
