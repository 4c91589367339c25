import { join } from "node:path";
import { attempting, CellError, formatPublicKey, orElse, parsePublicKey, publicKeyIn } from "../../base/mod.ts";
import { assertServiceName, home } from "../../host/home/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";

/** A service of the open network. */
export interface OpenName {
  /** The author's key as `formatPublicKey` writes it, or the nickname that `cell registry trust` gave it. */
  readonly author: string;
  readonly service: string;
}

const OPEN_NAME = /^(ed25519:[^/]*|[a-z0-9](?:[a-z0-9._-]*[a-z0-9])?)\/([^/]*)$/i;

/** Reads `AUTHOR/SERVICE`. Undefined for any other form; throws INVALID_ARGUMENT if the key or the service is malformed. */
export function parseOpenName(text: string): OpenName | undefined {
  const [, author, service] = OPEN_NAME.exec(text) ?? [];
  if (author === undefined || service === undefined) return undefined;
  assertServiceName(service);
  const isKey = author.includes(":") || publicKeyIn(author) !== undefined;
  return { author: isKey ? formatPublicKey(parsePublicKey(author)) : author.toLowerCase(), service };
}

/** Whether `text` has the form `AUTHOR/SERVICE`, with valid halves. */
export function isOpenName(text: string): boolean {
  return orElse(() => parseOpenName(text), undefined) !== undefined;
}

/** Returns `ed25519:KEY/SERVICE`. Throws PERMISSION_DENIED for a nickname that this machine has given to nobody. */
export function keyedName({ author, service }: OpenName): string {
  const key = author.includes(":") ? author : keyOfNickname(author);
  if (key !== undefined) return `${key}/${service}`;
  throw new CellError(
    "PERMISSION_DENIED",
    `${author} is not a trusted author. Get the author's key, and run: cell registry trust ${author} KEY`,
  );
}

/** Reads the files of `lib/registry/authors`, which lies above this module and is too large for `cell call` to load. */
function keyOfNickname(nickname: string): string | undefined {
  const trusted = readJson("registry/trusted.json");
  const named = Array.isArray(trusted) ? trusted.find((one) => one?.name === nickname) : undefined;
  const author: unknown = named ?? (nickname === "self" ? readJson("keys/registry-author.json") : undefined);
  return author === undefined ? undefined : formatPublicKey(parsePublicKey(String(Object(author).authority)));
}

function readJson(file: string): unknown {
  const path = join(home(), file);
  const text = textIfReadable(path);
  return attempting(`reading ${path}`, "FAILED_PRECONDITION", () => text === undefined ? undefined : JSON.parse(text));
}
