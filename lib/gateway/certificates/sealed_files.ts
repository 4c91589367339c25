import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { logFailure, MIB } from "../../base/mod.ts";
import { Envelope, SealKey } from "../../fleet/artifacts/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { readKeyFile } from "../../net/identity/mod.ts";
import type { RecordFiles } from "./record_store.ts";
import type { RecordText } from "./records.ts";

const FILE_NAME = /^domain-[0-9a-f]{32}\.sealed$/;
const FILE_BYTES_MAX = 1 * MIB;

/** Stores each record as a file in the keys folder, encrypted for this node. */
export function sealedFiles(folder: string, log: (line: string) => void): RecordFiles {
  const sealKey = SealKey.load(folder);
  const pathOf = (key: string): string => join(folder, `domain-${Bun.SHA256.hash(key, "hex").slice(0, 32)}.sealed`);
  const read = (path: string): RecordText[] =>
    logFailure(log, `warn: the certificate record ${path} is ignored`, () => {
      const text = Envelope.decode(readKeyFile(path, FILE_BYTES_MAX)!).open(sealKey);
      if (text === undefined) throw new Error("it is damaged, or was sealed for another seal.key");
      return [JSON.parse(text) as RecordText];
    }) ?? [];
  return {
    readAll: () =>
      readdirSync(folder).filter((name) => FILE_NAME.test(name)).flatMap((name) => read(join(folder, name))),
    async write({ key, version, json }): Promise<void> {
      const reader = { id: "", name: "", sealKey: sealKey.publicKey };
      const envelope = await Envelope.seal("gateway", JSON.stringify({ key, version, json }), [reader]);
      replaceFile(pathOf(key), envelope.encode());
    },
    remove: (key) => rmSync(pathOf(key), { force: true }),
  };
}
