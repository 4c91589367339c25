/** Carries the settings that a backup's deputy has to a restored node, which does not have the deputy's key. */
import { regrant, takeBackupGrants } from "./backup_grants.ts";
import type { SealKey } from "./node_seal_key.ts";
import { EnvelopeStore } from "./secret_envelope_store.ts";

/** Two folders that are laid out like `sealed/`. */
interface Folders {
  readonly from: string;
  readonly to: string;
}

/**
 * Copies all settings, sealed for the backup's key in place of `node`. Returns the names of the files, each with whether
 * it is sealed for that key.
 */
export function exportSettings({ from, to }: Folders, node: SealKey, backup: Uint8Array): Map<string, boolean> {
  const [source, target] = [new EnvelopeStore(from), new EnvelopeStore(to)];
  const files = new Map(copyLists(source, target).map((id) => [id, false]));
  for (const envelope of source.envelopes()) {
    regrant(envelope, node, backup);
    target.putEnvelope(envelope);
    files.set(envelope.id, envelope.isSealedFor(backup));
  }
  return files;
}

/** Adds the result of `exportSettings` to the settings of the restored `node`. */
export function importSettings({ from, to }: Folders, backup: SealKey, node: SealKey): void {
  const [source, target] = [new EnvelopeStore(from), new EnvelopeStore(to)];
  takeBackupGrants(from, backup, node);
  copyLists(source, target);
  for (const envelope of source.envelopes()) {
    const present = target.envelope(envelope.id);
    present?.merge(envelope, node);
    target.putEnvelope(present ?? envelope);
  }
}

function copyLists(source: EnvelopeStore, target: EnvelopeStore): string[] {
  return source.names().flatMap((id) => {
    const list = source.list(id);
    return list === undefined ? [] : [target.putList(list)];
  });
}
