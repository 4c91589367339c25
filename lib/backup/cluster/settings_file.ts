import { join } from "node:path";
import { CellError, orElse } from "../../base/mod.ts";
import { home, readJson, writeJson } from "../../host/home/mod.ts";
import type { PlaceAccess } from "./place/mod.ts";

const FORMAT = 1;

/** The settings of the node that writes the cluster's backup. */
export interface WriterSettings extends PlaceAccess {
  /** The name of the generation that this machine has begun. */
  readonly generation: string;
  /** The id of the node that goes on while this one is away. */
  readonly deputy?: string | undefined;
}

/** The path of the settings in a folder that is laid out like a home. Sandboxes hide `keys/` from services. */
export function settingsFile(root: string = home()): string {
  return join(root, "keys/backup.json");
}

/** The path of the writer's settings on its deputy. */
export function deputyFile(): string {
  return join(home(), "keys/backup-deputy.json");
}

/** Undefined if this node writes no backup. Throws DATA_LOSS for a damaged file. */
export function readSettings(): WriterSettings | undefined {
  return readJson(settingsFile(), checked, {
    onDamage() {
      throw new CellError("DATA_LOSS", `${settingsFile()} cannot be read. Run cell backup --to again`);
    },
  });
}

/** The public half of the user's key, if this node writes the backup and can read its settings. */
export function storedPublicKey(): Uint8Array | undefined {
  const settings = orElse(readSettings, undefined);
  return settings && Uint8Array.fromHex(settings.keys.publicKey);
}

/** Replaces the settings durably. */
export function writeSettings(settings: WriterSettings, root?: string): void {
  writeJson(settingsFile(root), { format: FORMAT, ...settings });
}

/** Undefined if this node has none as a deputy. The writer replaces a damaged file. */
export function readDeputySettings(): WriterSettings | undefined {
  return readJson(deputyFile(), checked);
}

/** Replaces the deputy's settings durably. */
export function writeDeputySettings(settings: WriterSettings): void {
  writeJson(deputyFile(), { format: FORMAT, ...settings });
}

function checked({ format, ...settings }: WriterSettings & { format: unknown }): WriterSettings {
  const texts: unknown[] = [settings.place, settings.generation, settings.keys.publicKey, settings.keys.secret];
  texts.push(...Object.values(settings.variables), ...settings.earlierSecrets ?? []);
  if (format === FORMAT && texts.every((text) => typeof text === "string")) return settings;
  throw new TypeError("unknown settings");
}
