import { ByteReader, GrowableBuffer, MalformedError, MIB } from "../../../base/mod.ts";
import { readAnswer } from "../codec/answer_codec.ts";
import { BLOCK_HEADER_BYTES, checksumOf, FORM, GIVEN, RECORDS } from "./checkpoint_block.ts";
import type { Entry } from "../key_entry.ts";
import { readEntry } from "../codec/entry_codec.ts";
import { readKey, readOneOf } from "../codec/field_codec.ts";
import { History } from "../change_history.ts";
import { type StoredKey, storedKey } from "../key.ts";
import { orderedName } from "../leases.ts";
import { CALLER_BYTES_MAX } from "../store_limits.ts";
import { Permissions, type Rule } from "../permissions.ts";
import { readRule } from "../codec/permission_rule_codec.ts";
import type { Session } from "../deduplication_sessions.ts";
import { State } from "../state.ts";
import { KeyValueStore } from "../key_value_store.ts";

/** The maximum size of a block. A single record may be as large as the largest answer. */
const BLOCK_BYTES_MAX = 32 * MIB;

/**
 * Builds a store from a checkpoint that arrives in pieces of any size. Throws `MalformedError` if the checkpoint is
 * damaged.
 */
export class CheckpointLoader {
  readonly #rest = new GrowableBuffer();
  #state: State | undefined;
  #hasForm = false;
  #count = 0;
  #isWhole = false;
  readonly #rules: Rule[] = [];
  /** The keys so far, in their order. */
  #entries: Entry[] = [];
  /** The latest entry of each key in the history read so far. */
  readonly #known = new Map<StoredKey, Entry | undefined>();
  #session: Session | undefined;

  /** Takes the next piece. */
  add(piece: Uint8Array): void {
    this.#rest.append(piece);
    const bytes = this.#rest.written();
    let at = this.#hasForm ? 0 : this.#readForm(bytes);
    for (let end; this.#hasForm && (end = blockEnd(bytes, at)) !== undefined; at = end) {
      this.#readBlock(bytes.subarray(at, end));
    }
    bytes.copyWithin(0, at);
    this.#rest.length -= at;
  }

  /** The store, when all pieces were added. Throws if the end is missing. */
  finish(): KeyValueStore {
    if (!this.#isWhole || this.#rest.length > 0) {
      throw new MalformedError(`a checkpoint is cut off after ${this.#count} records: get it again`);
    }
    return new KeyValueStore(this.#loading);
  }

  get #loading(): State {
    if (this.#state === undefined) throw new MalformedError("a checkpoint has no head");
    return this.#state;
  }

  /** Checks the magic bytes and returns their length; 0 if they have not all arrived. */
  #readForm(bytes: Uint8Array): number {
    if (bytes.length < FORM.length) return 0;
    const version = bytes[FORM.length - 1]!;
    if (FORM.subarray(0, -1).some((byte, index) => byte !== bytes[index])) {
      throw new MalformedError("this is not a checkpoint of a key-value store");
    }
    if (version !== FORM.at(-1)) {
      throw new MalformedError(
        `a checkpoint has version ${version}, expected ${FORM.at(-1)}: a newer cell can read it`,
      );
    }
    this.#hasForm = true;
    return FORM.length;
  }

  #readBlock(block: Uint8Array): void {
    const header = new ByteReader(block);
    header.uint32("the length of a block");
    const sum = header.uint32("the checksum of a block");
    const records = header.rest();
    if (checksumOf(records) !== sum) {
      throw new MalformedError(`a checkpoint is damaged after ${this.#count} records: its checksum is not right`);
    }
    const reader = new ByteReader(records);
    while (reader.left > 0) this.#readRecord(reader);
  }

  #readRecord(reader: ByteReader): void {
    if (this.#isWhole) throw new MalformedError("a checkpoint goes on behind its end");
    const kind = readOneOf(reader, RECORDS, "the kind of a record");
    switch (kind) {
      case "head":
        this.#state = readHead(reader);
        break;
      case "rule":
        this.#rules.push(readRule(reader));
        break;
      case "lease": {
        const id = reader.uint53("a lease");
        const ttlMs = reader.uint53("the time of a lease");
        const owner = reader.ascii(CALLER_BYTES_MAX, "the owner of a lease");
        this.#loading.leases.set({ key: orderedName(id), id, ttlMs, owner });
        break;
      }
      case "entry":
        this.#addEntry(readEntry(reader));
        break;
      case "change":
        this.#readChange(reader);
        break;
      case "session":
        this.#session = readSession(reader);
        this.#loading.sessions.use(this.#session);
        break;
      case "answer":
        this.#readAnswer(reader);
        break;
      case "end":
        this.#finish(reader.uint53("the number of records"));
        return;
    }
    this.#count++;
  }

  #addEntry(entry: Entry): void {
    const before = this.#entries.at(-1);
    if (before !== undefined && before.key >= entry.key) {
      throw new MalformedError(`a checkpoint is out of order after ${this.#count} records`);
    }
    this.#entries.push(entry);
  }

  /** Loads the collected entries into the keyspace, once all entry records have been read. */
  #finishEntries(): void {
    if (this.#entries.length === 0) return;
    this.#loading.keyspace.load(this.#entries);
    this.#entries = [];
  }

  #readChange(reader: ByteReader): void {
    this.#finishEntries();
    const revision = reader.uint53("a revision");
    const key = storedKey(readKey(reader, "a key"));
    const entry = readGiven(reader, () => this.#loading.keyspace.get(key));
    const previous = readGiven(reader, () => this.#known.get(key));
    this.#known.set(key, entry);
    this.#loading.history.add([{ revision, key, entry, previous }]);
  }

  #readAnswer(reader: ByteReader): void {
    if (this.#session === undefined) throw new MalformedError("an answer has no session");
    const stored = { number: reader.uint53("the number of a request"), answer: readAnswer(reader) };
    this.#session = { ...this.#session, answers: [...this.#session.answers, stored] };
    this.#loading.sessions.use(this.#session);
  }

  #finish(count: number): void {
    if (count !== this.#count) throw new MalformedError(`a checkpoint has ${this.#count} records, expected ${count}`);
    this.#finishEntries();
    this.#loading.permissions = new Permissions(this.#rules);
    this.#isWhole = true;
  }
}

/** Where the block ends that begins at `at`; undefined if it is not all there. */
function blockEnd(bytes: Uint8Array, at: number): number | undefined {
  if (bytes.length - at < BLOCK_HEADER_BYTES) return undefined;
  const length = new ByteReader(bytes.subarray(at)).uint32("the length of a block");
  if (length > BLOCK_BYTES_MAX) {
    throw new MalformedError(`a block of a checkpoint has ${length} bytes, expected at most ${BLOCK_BYTES_MAX}`);
  }
  const end = at + BLOCK_HEADER_BYTES + length;
  return end <= bytes.length ? end : undefined;
}

function readHead(reader: ByteReader): State {
  const index = reader.uint53("the index");
  const revision = reader.uint53("the revision");
  const state = new State(new History(reader.uint53("the first revision of the history")));
  const bytesMax = reader.uint53("a setting");
  const historyChangesMax = reader.uint53("a setting");
  const settings = { bytesMax, historyChangesMax, historyBytesMax: reader.uint53("a setting") };
  return Object.assign(state, { index, revision, settings });
}

function readSession(reader: ByteReader): Session {
  const id = reader.uint53("a session");
  const caller = reader.ascii(CALLER_BYTES_MAX, "the caller of a session");
  const lease = reader.uint53("a lease");
  return { id, caller, lease, firstOpen: reader.uint53("the first open request"), answers: [] };
}

function readGiven(reader: ByteReader, known: () => Entry | undefined): Entry | undefined {
  switch (readOneOf(reader, GIVEN, "how an entry is given")) {
    case "none":
      return undefined;
    case "known":
      return known();
    case "written":
      return readEntry(reader);
  }
}
