import { MINUTE, setBounded } from "../../base/mod.ts";
import { parseSchema } from "../../schema/mod.ts";
import { connectService } from "../../service/mod.ts";

/** How many nodes are asked for a schema, one after the other. */
const SOURCES_ASKED_MAX = 5;
/** The maximum number of cached schemas. The cache helps because all callers of a new release ask at the same time. */
export const SCHEMAS_KEPT_MAX = 64;
const KEPT_LENGTH_MAX = 256 * 1024;
const KEPT_MS = 10 * MINUTE;

/** The places where `SchemaCache` looks for a schema. */
export interface SchemaSources {
  /** Returns the schema of a species that is deployed on this node. */
  deployed(species: string): Promise<string | undefined>;
  /** Returns the name of a local service that is running with the schema fingerprint `species`, if any. */
  servedHere(species: string): string | undefined;
  /** Returns the ids of the other nodes that have the species. */
  sourcesOf(species: string): string[];
  /** Fetches a schema from another node; empty if that node does not have it. */
  ask(node: string, species: string): Promise<string>;
}

/**
 * Finds and caches the schemas of species, as JSON. A species is its schema's fingerprint, so a schema from any source
 * can be verified, and never goes stale.
 */
export class SchemaCache {
  readonly #kept = new Map<string, { readonly text: string; readonly atMs: number }>();
  readonly #running = new Map<string, Promise<string | undefined>>();

  constructor(private readonly sources: SchemaSources) {}

  /** Returns a species' schema from this node only; undefined if it is not available here. */
  own(species: string): Promise<string | undefined> {
    return this.#once(`own ${species}`, () => this.#own(species));
  }

  /** Returns a species' schema from this node or another node; undefined if no node has it. */
  find(species: string): Promise<string | undefined> {
    return this.#once(`any ${species}`, async () => await this.own(species) ?? await this.#fromOthers(species));
  }

  async #own(species: string): Promise<string | undefined> {
    const kept = this.#recall(species) ?? await this.sources.deployed(species);
    if (kept !== undefined) return this.#keep(species, kept);
    const service = this.sources.servedHere(species);
    if (service === undefined) return undefined;
    await using client = await connectService(service, { transport: "uds" });
    const schema = await client.schema();
    return schema.species === species ? this.#keep(species, JSON.stringify(schema)) : undefined;
  }

  async #fromOthers(species: string): Promise<string | undefined> {
    for (const node of this.sources.sourcesOf(species).slice(0, SOURCES_ASKED_MAX)) {
      try {
        const text = await this.sources.ask(node, species);
        if (text !== "" && parseSchema(JSON.parse(text)).species === species) return this.#keep(species, text);
      } catch {
        // The source was unreachable or sent a wrong schema, so try the next one.
      }
    }
    return undefined;
  }

  #recall(species: string): string | undefined {
    const kept = this.#kept.get(species);
    return kept !== undefined && performance.now() - kept.atMs < KEPT_MS ? kept.text : undefined;
  }

  #keep(species: string, text: string): string {
    if (text.length > KEPT_LENGTH_MAX || this.#recall(species) !== undefined) return text;
    setBounded(this.#kept, species, { text, atMs: performance.now() }, SCHEMAS_KEPT_MAX);
    return text;
  }

  /** Runs `load` once for all concurrent requests with the same key. */
  #once(key: string, load: () => Promise<string | undefined>): Promise<string | undefined> {
    return this.#running.getOrInsertComputed(key, () => load().finally(() => this.#running.delete(key)));
  }
}
