import { mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ifWellFormed, tolerating } from "../../base/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { hashOf } from "./content_hash.ts";
import type { SealKey } from "./node_seal_key.ts";
import { Envelope } from "./secret_envelope.ts";

/** Ends the name of a retained secret's file. Such a file is never pruned. */
export const RETAINED_SUFFIX = ".retained";

/**
 * The generated secrets of removed services, whose files may still need them. Each is an envelope for this node alone,
 * in `sealed/HASH_OF_STAGE.HASH_OF_APP.NAME.retained`.
 */
export class RetainedSecrets {
  constructor(private readonly folder: string, private readonly key: SealKey) {}

  /** The secrets of an application, such as `shop` or `shop/qa`. A damaged file counts as missing. */
  of(app: string): Map<string, string> {
    return new Map(
      this.#namesOf(app).flatMap((name) => {
        const value = ifWellFormed(() => Envelope.decode(readFileSync(this.#path(app, name))))?.open(this.key);
        return value === undefined ? [] : [[name, value]];
      }),
    );
  }

  /** Stores the value that `service` has. Undefined deletes an earlier value. Throws like `replaceFile`. */
  async set(app: string, service: string, name: string, value: string | undefined): Promise<void> {
    if (value === undefined) return rmSync(this.#path(app, name), { force: true });
    const envelope = await Envelope.seal(service, value, [{ id: "", name: "self", sealKey: this.key.publicKey }]);
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    replaceFile(this.#path(app, name), envelope.encode());
  }

  /** Deletes the secrets of a stage: those of one application, or of all. */
  drop(stage: string, app?: string): void {
    const prefix = app === undefined ? hashedPart(stage) : prefixOf(`${app}/${stage}`);
    for (const file of this.#files(prefix)) rmSync(join(this.folder, file));
  }

  #namesOf(app: string): string[] {
    const prefix = prefixOf(app);
    return this.#files(prefix).map((file) => decodeURIComponent(file.slice(prefix.length, -RETAINED_SUFFIX.length)));
  }

  #files(prefix: string): string[] {
    return (tolerating(["ENOENT"], () => readdirSync(this.folder)) ?? [])
      .filter((file) => file.startsWith(prefix) && file.endsWith(RETAINED_SUFFIX));
  }

  #path(app: string, name: string): string {
    return join(this.folder, prefixOf(app) + encodeURIComponent(name) + RETAINED_SUFFIX);
  }
}

function prefixOf(app: string): string {
  const stage = app.split("/")[1];
  return (stage === undefined ? "production." : hashedPart(stage)) + hashedPart(app);
}

function hashedPart(name: string): string {
  return `${hashOf(Buffer.from(name)).slice(0, 32)}.`;
}
