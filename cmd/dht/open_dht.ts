import { Option } from "@commander-js/extra-typings";
import { readFileSync } from "node:fs";
import {
  CellError,
  decodeText,
  errorCode,
  formatPublicKey,
  MINUTE,
  parsePublicKey,
  SECOND,
  UsageError,
} from "../../lib/base/mod.ts";
import type * as Api from "../../lib/dht/role_api.ts";
import { findRole, roleSchema } from "../../lib/service/role/mod.ts";
import { connectService } from "../../lib/service/mod.ts";
import type { Program } from "../command/command.ts";
import { markAnswered } from "../command/exit_code.ts";
import { asUsage } from "../options/as_usage.ts";
import { durationWithin } from "../options/duration.ts";
import { say } from "../terminal/stderr.ts";

const DHT = "dht";
/** The timeout of a call. It is long because rate limits slow down a value with many chunks in a small network. */
const CALL_MS_MAX = 10 * MINUTE;

/** The methods of the `dht` service. */
export type Dht = Omit<typeof Api, "expose">;

/** Parses a time to live, from one second to ten years. */
export const parseTtl = durationWithin(SECOND, 3_650 * 24 * 60 * MINUTE);

/** Creates the `--bootstrap` option, which lets a command work without a running `dht` role. */
export function bootstrapOption() {
  return new Option("--bootstrap <host:port>", "ask through this node, without a dht role here")
    .argParser((value: string, before: string | undefined) => before === undefined ? value : `${before},${value}`);
}

/** The option that names the author of a value. */
export function authorOption() {
  return new Option("-a, --author <key>", "ed25519:... (default: this node, else the key's only author)")
    .argParser(parseKeyText);
}

/** Creates `--key`, which names the file of the signing key. The parsed value is the file's text. */
export function keyOption() {
  return new Option("-k, --key <file>", "sign with this key; `cell dht key FILE` makes one").argParser((path) => {
    try {
      const pem = decodeText(readFileSync(path), `reading ${path}`);
      if (!pem.includes("PRIVATE KEY-----")) throw new Error("expected a private key, PKCS#8 PEM");
      return pem;
    } catch (error) {
      if (errorCode(error) === "ENOENT") {
        throw new UsageError(`there is no file ${path}: \`cell dht key FILE\` makes one`);
      }
      throw new UsageError(`reading ${path}: ${errorCode(error) ?? (error as Error).message}`);
    }
  });
}

/** Parses a public key and returns its canonical text. Throws UsageError. */
export function parseKeyText(text: string): string {
  return asUsage(() => formatPublicKey(parsePublicKey(text)));
}

/**
 * Runs `act` with the `dht` role or, if `bootstrap` is given, with a temporary node that joins through that address.
 */
export async function withDht<T>(
  program: Program,
  bootstrap: string | undefined,
  act: (dht: Dht) => Promise<T>,
): Promise<T> {
  const { dht, close } = bootstrap === undefined ? await connect(program) : await visit(bootstrap);
  try {
    return await act(dht);
  } catch (error) {
    throw markAnswered(error);
  } finally {
    await close();
  }
}

interface Opened {
  readonly dht: Dht;
  close(): unknown;
}

async function visit(bootstrap: string): Promise<Opened> {
  const { openTemporaryNode } = await import("../../lib/dht/mod.ts");
  const dht = await openTemporaryNode({ ...process.env, DHT_BOOTSTRAP: bootstrap }, (line) => say(line));
  return { dht, close: () => dht.close() };
}

async function connect({ roles }: Program): Promise<Opened> {
  const schema = await roleSchema(findRole(roles, DHT), DHT);
  const service = await connectService(DHT, { schema }).catch((error: unknown) => {
    if (!(error instanceof CellError) || error.code !== "NOT_FOUND") throw error;
    const advice =
      "`cell up` and `cell deploy dht` start one; with --bootstrap HOST:PORT it joins others, with --public the internet's";
    throw new CellError("NOT_FOUND", `no node of the DHT runs here: ${advice}`, { cause: error });
  });
  const methods = Object.entries(schema.methods).map(([name, { resultStream }]) => [
    name,
    (...args: unknown[]) =>
      resultStream ? service.stream(name, args) : service.call(name, args, { timeoutMs: CALL_MS_MAX }),
  ]);
  return { dht: Object.fromEntries(methods), close: () => service.close() };
}
