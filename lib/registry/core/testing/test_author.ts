import { appendRecord, appendVouch } from "../append_record.ts";
import type { History } from "../author_history.ts";
import { releasesOf } from "../author_releases.ts";
import { type SigningKey, signingKeyOf, signJson } from "../record_signature.ts";
import type { KeysBody, PublicKey, RecordBody, ReleaseBody, Vouch } from "../registry_record.ts";

/** The time of every test author's first line. Each further line is a second later. */
export const START_MS = Date.UTC(2026, 0, 1);

/** The same key for the same name. */
export function testKey(name: string): SigningKey {
  return signingKeyOf(Bun.SHA256.hash(`test key ${name}`) as Uint8Array);
}

/** An author with a history. Every change gives a new author, so a test can fork one. */
export class TestAuthor {
  private constructor(
    readonly authorityKey: SigningKey,
    readonly releaseKey: SigningKey,
    readonly history: History,
  ) {}

  /** An author with one release key and one line. */
  static named(name: string): TestAuthor {
    const authorityKey = testKey(`${name} authority`);
    const releaseKey = testKey(`${name} release`);
    const body: KeysBody = {
      kind: "keys",
      authority: authorityKey.publicKey,
      keys: [releaseKey.publicKey],
      threshold: 1,
    };
    return new TestAuthor(authorityKey, releaseKey, appendRecord(undefined, body, [authorityKey], START_MS));
  }

  get authority(): PublicKey {
    return this.history.authority;
  }

  get bytes(): Uint8Array {
    return this.history.bytes;
  }

  get text(): string {
    return new TextDecoder().decode(this.bytes);
  }

  with(history: History): TestAuthor {
    return new TestAuthor(this.authorityKey, this.releaseKey, history);
  }

  sign(body: RecordBody, keys = [this.releaseKey, this.authorityKey], timeMs = this.#nextMs()): TestAuthor {
    return this.with(appendRecord(this.history, body, keys, timeMs));
  }

  release(service: string, fields: Partial<ReleaseBody> = {}, timeMs?: number): TestAuthor {
    return this.sign(this.releaseBody(service, fields), undefined, timeMs);
  }

  withdraw(service: string, release: number, reason = "it is wrong"): TestAuthor {
    return this.sign({ kind: "withdraw", service, release, reason });
  }

  alive(timeMs?: number): TestAuthor {
    return this.sign({ kind: "alive" }, undefined, timeMs);
  }

  vouch(vouch: Vouch, keys = [this.releaseKey]): TestAuthor {
    return this.with(appendVouch(this.history, vouch, keys, this.#nextMs()));
  }

  keys(keys: readonly SigningKey[], threshold = 1, timeMs?: number): TestAuthor {
    const publicKeys = keys.map((key) => key.publicKey);
    return this.sign({ kind: "keys", authority: this.authority, keys: publicKeys, threshold }, undefined, timeMs);
  }

  releaseBody(service: string, fields: Partial<ReleaseBody> = {}): ReleaseBody {
    const release = releasesOf(this.history, service).length + 1;
    const hash = Bun.SHA256.hash(`${this.authority} ${service} ${release}`, "hex");
    const species = "0123456789abcdef";
    return { kind: "release", service, release, package: hash, species, dependencies: [], cell: "0.1.0", ...fields };
  }

  /** The file with one more line, of which nothing is checked. `fields` overrule the right number, hash and time. */
  forged(fields: object, keys = [this.releaseKey]): string {
    const { lines } = this.history;
    const place = { number: lines.length + 1, previous: lines.at(-1)!.hash, time: new Date(this.#nextMs()) };
    return this.text + signedLine(JSON.stringify({ ...place, ...fields }), keys);
  }

  #nextMs(): number {
    return START_MS + 1000 * this.history.lines.length;
  }
}

/** Any text as a line with these signatures. */
export function signedLine(json: string, keys: readonly SigningKey[]): string {
  return `${[json, ...keys.map((key) => signJson(json, key))].join("\t")}\n`;
}
