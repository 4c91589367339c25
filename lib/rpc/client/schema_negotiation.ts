import { attempting, CellError } from "../../base/mod.ts";
import { parseSchema, positionsOf, type Schema } from "../../schema/mod.ts";
import { type ClientMethod, clientMethod } from "./method_descriptor.ts";
import { type Hello, noMethodError, PROTOCOL_VERSION, Reflection } from "../call_conventions/mod.ts";

/** The schema with which a client makes calls. */
export interface ClientSchema extends Schema {
  /** The full schema of which this one is a subset. A server with that schema needs no negotiation. */
  readonly partOf?: { readonly species: string; readonly methods: readonly string[] };
}

/** Calls one of the server's reserved methods. */
export type Reflect = (name: string, index: number, args: unknown[]) => Promise<unknown>;

/**
 * Fetches and caches what a client needs before it can call: the server's hello, the schema, and each method's index on
 * the server. The first call fetches them in one round trip. A pinned schema that is neither the server's nor a subset
 * of it needs one more round trip per method.
 */
export class ClientSetup {
  /** Methods that can be called right away, by name. */
  readonly methods = new Map<string, ClientMethod>();
  /** The server's hello, once it has arrived. */
  server: Hello | undefined;
  private greeting: Promise<Hello> | undefined;
  private document: Promise<Schema> | undefined;
  /** The schema that calls are made with, once it is known. */
  private current: ClientSchema | undefined;
  private last: ClientMethod | undefined;
  private readonly negotiations = new Map<string, Promise<ClientMethod>>();

  /** @param service The server's name, if `ClientOptions.spansReleases` is set. */
  constructor(
    private readonly reflect: Reflect,
    private readonly pinned: ClientSchema | undefined,
    private readonly service?: string,
  ) {
    this.current = pinned;
  }

  hello(): Promise<Hello> {
    if (this.greeting === undefined) {
      this.greeting = this.reflect("hello", Reflection.hello, []).then((answer) => this.server = parseHello(answer));
      this.greeting.catch(() => this.greeting = undefined);
    }
    return this.greeting;
  }

  /** The schema that calls are made with. */
  schema(): Promise<ClientSchema> {
    return this.pinned === undefined ? this.servedSchema() : Promise.resolve(this.pinned);
  }

  /** Fetches the server's schema, even if the client has pinned another. */
  servedSchema(): Promise<Schema> {
    if (this.document === undefined) {
      // Without this argument, a server of Cell 0.4.0 hides the types of methods with untagged unions.
      this.document = this.reflect("schema", Reflection.schema, [["untagged"]]).then((answer) => {
        const schema = parseServerSchema(answer);
        this.current ??= schema;
        return schema;
      });
      this.document.catch(() => this.document = undefined);
    }
    return this.document;
  }

  /**
   * Resolves a method by name. Throws NOT_FOUND with similar names, or FAILED_PRECONDITION with the incompatibility.
   */
  async method(name: string): Promise<ClientMethod> {
    const ready = this.methods.get(name);
    if (ready !== undefined) return ready;
    const [hello, schema] = await Promise.all([this.hello(), this.schema()]);
    if (!Object.hasOwn(schema.methods, name)) throw noMethodError(schema, name);
    const index = this.indexIn(hello, schema, name);
    return index === undefined ? this.negotiated(schema, name) : this.remember(clientMethod(schema, name, index));
  }

  /** Returns a method if it can be resolved without a request to the server. */
  known(name: string): ClientMethod | undefined {
    return this.remembered(name) ?? this.unasked(name);
  }

  /** Returns a method from the cache. Never throws. */
  remembered(name: string): ClientMethod | undefined {
    // A repeated call of the same method skips the map lookup, which takes 20 ns.
    return this.last?.name === name ? this.last : this.last = this.methods.get(name);
  }

  /** The error for a name that the schema does not have; undefined when it has it, or is not known yet. */
  missing(name: string): CellError | undefined {
    const { current } = this;
    return current === undefined || Object.hasOwn(current.methods, name) ? undefined : noMethodError(current, name);
  }

  private unasked(name: string): ClientMethod | undefined {
    const { server, current } = this;
    if (server === undefined || current === undefined || !Object.hasOwn(current.methods, name)) return undefined;
    const index = this.indexIn(server, current, name);
    return index === undefined ? undefined : this.remember(clientMethod(current, name, index));
  }

  /** Asks a server with a different schema whether a method is compatible, and for its index. */
  private negotiated(schema: Schema, name: string): Promise<ClientMethod> {
    let negotiation = this.negotiations.get(name);
    if (negotiation === undefined) {
      const document = { name, method: schema.methods[name], types: schema.types };
      negotiation = this.reflect("negotiate", Reflection.negotiate, [document]).then((answer) => {
        const index = (answer as { method?: unknown } | null)?.method;
        if (typeof index !== "number") throw brokenAnswer("negotiate", "a map with the method's index");
        return this.remember(clientMethod(schema, name, index, this.service));
      }).finally(() => this.negotiations.delete(name));
      this.negotiations.set(name, negotiation);
    }
    return negotiation;
  }

  private remember(method: ClientMethod): ClientMethod {
    const known = this.methods.get(method.name);
    if (known !== undefined) return known;
    this.methods.set(method.name, method);
    return method;
  }

  /** Returns the index of a method of `schema` at the server; undefined if that needs a negotiation. */
  private indexIn({ species, positions }: Hello, schema: ClientSchema, name: string): number | undefined {
    const { partOf } = schema;
    if (schema.species !== species) return partOf?.species === species ? partOf.methods.indexOf(name) : undefined;
    // Two parameters of one type may have changed places, which leaves the species as it is.
    const isChecked = this.service !== undefined && schema === this.pinned && positions !== undefined;
    return isChecked && positions !== positionsOf(schema)
      ? undefined
      : Object.keys(schema.methods).sort().indexOf(name);
  }
}

/** A sample hello, which gives the expected type of each field. */
const HELLO_SAMPLE: Hello = {
  protocol: PROTOCOL_VERSION,
  service: "",
  instance: "",
  species: "",
  pid: 0,
  uid: 0,
  startedAt: 0,
  messageBytesMax: 0,
  connectionCallsMax: 0,
};

function parseHello(answer: unknown): Hello {
  const fields = (typeof answer === "object" && answer !== null ? answer : {}) as { [name: string]: unknown };
  if (fields["protocol"] !== PROTOCOL_VERSION) {
    const version = String(fields["protocol"]);
    const message = `the server speaks version ${version} of the protocol, this client version ${PROTOCOL_VERSION}`;
    throw new CellError("FAILED_PRECONDITION", message);
  }
  for (const [name, sample] of Object.entries(HELLO_SAMPLE)) {
    if (typeof fields[name] !== typeof sample) throw brokenAnswer("hello", `${name} as a ${typeof sample}`);
  }
  return fields as unknown as Hello;
}

function parseServerSchema(answer: unknown): Schema {
  return attempting("the server's schema is not valid", "INTERNAL", () => parseSchema(answer));
}

function brokenAnswer(method: string, expected: string): CellError {
  return new CellError("INTERNAL", `the server's answer to ${method} is not valid: expected ${expected}`);
}
