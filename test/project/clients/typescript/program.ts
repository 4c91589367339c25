/** Answers the suite's commands: `program MANIFEST MODULES`. In MODULES, `*` stands for the name of a client. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { type CellError, GrowableBuffer } from "../../../../lib/base/mod.ts";
import { type Codec, compileCodec, type Schema, type Type, unknownCodec } from "../../../../lib/schema/mod.ts";

/** What the driver tells of each client: `methods` are pairs of the name on the wire and the identifier. */
export type Manifest = Record<string, { schema: Schema; className: string; methods: [string, string][] }>;

/** The keys of all commands. */
interface Command {
  do: keyof typeof COMMANDS;
  client: string;
  service?: string;
  home?: string;
  method: string;
  args: string;
  items?: string;
  repeat?: number;
  timeoutMs?: number;
  count: number;
  key: string;
  threads: number;
  name: string;
}

type Client = Record<string, (...args: unknown[]) => never>;

const [manifestPath = "", modules = ""] = process.argv.slice(2);
const manifest: Manifest = JSON.parse(readFileSync(manifestPath, "utf8"));
const load = (name: string) => createRequire(manifestPath)(modules.replace("*", name));
const codecs = new Map<Type, Codec>();

let current: { client: Client; about: Manifest[string] } | undefined;
let stream: { items: AsyncGenerator<unknown>; codec: Codec } | undefined;
let started: { controller: AbortController; over: Promise<unknown> } | undefined;
let loading: { isStopped: boolean; counts: Promise<number[]> } | undefined;

function codecOf(type: Type): Codec {
  if (!codecs.has(type)) codecs.set(type, compileCodec(type, current!.about.schema.types, "value"));
  return codecs.get(type)!;
}

function toHex(codec: Codec, value: unknown): string {
  const writer = new GrowableBuffer();
  codec.encode(value, writer);
  return Buffer.from(writer.written()).toString("hex");
}

function valuesOf(list: string, typeAt: (index: number) => Type): unknown[] {
  return (list === "" ? [] : list.split(",")).map((hex, index) => {
    const bytes = new Uint8Array(Buffer.from(hex, "hex"));
    return hex === "-" ? undefined : codecOf(typeAt(index)).decode(bytes, 0, bytes.length);
  });
}

async function* repeated(items: unknown[], times: number): AsyncGenerator<unknown> {
  for (let round = 0; round < times; round++) yield* items;
}

/** Calls the public method, and gives what it returns with the codec for that. */
function invoke({ method, args, items = "", repeat = 1, timeoutMs }: Command): [never, Codec] {
  const { client, about: { schema, methods } } = current!;
  const { params, result } = schema.methods[method]!;
  const values = valuesOf(args, (index) => params[Math.min(index, params.length - 1)]!.type);
  const given = params.map(({ type, rest, stream }, index) => {
    if (stream) return repeated(valuesOf(items, () => type), repeat);
    return rest ? values.slice(index) : values[index];
  });
  const options = timeoutMs === undefined ? undefined : { timeoutMs };
  return [client[new Map(methods).get(method)!]!(...given, options), codecOf(result)];
}

async function addUntilStopped(client: Client, thread: number, isStopped: () => boolean): Promise<number> {
  let count = 0;
  do {
    const sum: number = await client["add"]!(thread, count);
    if (sum !== thread + count++) throw new Error(`thread ${thread} got the wrong sum ${sum}`);
  } while (!isStopped());
  return count;
}

const COMMANDS = {
  async open({ client, service, home }: Command): Promise<void> {
    if (current !== undefined) await current.client["close"]!();
    const about = manifest[client]!;
    current = { client: new (load(client)[about.className])({ service, home }), about };
  },
  connect: (): Promise<void> => current!.client["connect"]!(),
  close: (): Promise<void> => current!.client["close"]!(),
  async call(command: Command): Promise<string> {
    const [result, codec] = invoke(command);
    return toHex(codec, await result);
  },
  stream(command: Command): void {
    const [items, codec] = invoke(command);
    stream = { items, codec };
  },
  async take({ count }: Command): Promise<string[]> {
    const taken: string[] = [];
    while (taken.length < count) {
      const { done, value } = await stream!.items.next();
      if (done) break;
      taken.push(toHex(stream!.codec, value));
    }
    return taken;
  },
  async leave(): Promise<void> {
    await stream?.items.return(undefined);
    stream = undefined;
  },
  start({ key }: Command): void {
    const controller = new AbortController();
    const call: Promise<void> = current!.client["hang"]!(key, { signal: controller.signal });
    started = { controller, over: call.catch((error: unknown) => error) };
  },
  async cancel(): Promise<void> {
    started!.controller.abort();
    const outcome = await started!.over as CellError | undefined;
    if (outcome?.code !== "CANCELLED") throw new Error(`expected CANCELLED, found ${outcome}`);
  },
  load({ threads }: Command): void {
    const isStopped = (): boolean => loading!.isStopped;
    const counts = Array.from({ length: threads }, (_, thread) => addUntilStopped(current!.client, thread, isStopped));
    loading = { isStopped: false, counts: Promise.all(counts) };
    loading.counts.catch(() => {});
  },
  async unload(): Promise<number> {
    loading!.isStopped = true;
    return (await loading!.counts).reduce((all, count) => all + count);
  },
  own: ({ name }: Command): Promise<void> => load("own_cases").CASES[name](),
};

async function answer(command: Command): Promise<object> {
  try {
    return { ok: await COMMANDS[command.do](command) ?? true };
  } catch (thrown) {
    if (!(thrown instanceof load("suite").CellError)) {
      return { error: { code: "NO_CELL_ERROR", message: String((thrown as Error).stack), retryable: false } };
    }
    const { code, message, retryable, data } = thrown as CellError;
    return { error: { code, message, retryable, data: data === undefined ? data : toHex(unknownCodec("data"), data) } };
  }
}

async function main(): Promise<void> {
  for await (const line of createInterface({ input: process.stdin })) {
    process.stdout.write(`${JSON.stringify(await answer(JSON.parse(line)))}\n`);
  }
  if (current !== undefined) await current.client["close"]!();
}

void main();
