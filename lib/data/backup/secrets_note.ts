/** Stores an application's generated secrets in a backup. Nobody has seen them, and the data may be useless without. */
import { compareText } from "../../base/mod.ts";
import { type Author, type Repository, storageAt } from "./repository.ts";
import type { Variables } from "./variables.ts";

const NOTE_NAME = /^secrets\/(\d{1,15})-[0-9a-f]{8}$/;

/** The values of secrets, by name. */
export type Secrets = ReadonlyMap<string, string>;

/** Returns the generated secrets of a backup; none if their newest note is damaged. */
export async function readSecrets(repository: Repository): Promise<Secrets> {
  return (await newestNote(repository)).secrets;
}

/** Whether a backup has generated secrets, under any key. Throws if its storage cannot be listed. */
export async function hasSecrets(place: string, variables: Variables): Promise<boolean> {
  const objects = await Array.fromAsync(storageAt(place, variables, "service").list("secrets"));
  return objects.some(({ name }) => NOTE_NAME.test(name));
}

/** Adds or updates secrets in a backup. The others stay. Throws unless `author` may continue the backup. */
export async function storeSecrets(repository: Repository, author: Author, secrets: Secrets): Promise<void> {
  await repository.newestFor(author);
  const before = await newestNote(repository);
  if ([...secrets].every(([name, value]) => before.secrets.get(name) === value)) return;
  const name = `secrets/${before.number + 1}-${crypto.randomUUID().slice(0, 8)}`;
  await repository.writeNote(name, { secrets: Object.fromEntries([...before.secrets, ...secrets]) });
}

/** Returns the names of those `secrets` that have another value in a backup of other data than `author`'s. */
export async function foreignSecrets(repository: Repository, author: Author, secrets: Secrets): Promise<string[]> {
  const newest = secrets.size === 0 ? undefined : (await repository.generations()).at(-1);
  if (newest === undefined || repository.continues(newest, author)) return [];
  const stored = await readSecrets(repository);
  return [...secrets].filter(([name, value]) => stored.has(name) && stored.get(name) !== value).map(([name]) => name);
}

async function newestNote(repository: Repository): Promise<{ number: number; secrets: Secrets }> {
  const names = await Array.fromAsync(repository.storage.list("secrets"), ({ name }) => name);
  const numberOf = (name: string): number => Number(NOTE_NAME.exec(name)?.[1] ?? 0);
  const newest = names.filter(numberOf).sort((a, b) => numberOf(a) - numberOf(b) || compareText(a, b)).at(-1);
  if (newest === undefined) return { number: 0, secrets: new Map() };
  const entries = Object.entries(Object((await repository.readNote(newest))["secrets"]));
  const texts = entries.filter((entry): entry is [string, string] => typeof entry[1] === "string");
  return { number: numberOf(newest), secrets: new Map(texts) };
}
