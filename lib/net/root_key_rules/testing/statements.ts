import { assert } from "../../../base/mod.ts";
import { draftDemotion, type Grant, type RootId, RootList, type Statement } from "../mod.ts";
import type { Demotion, Vote } from "../statement_types.ts";

const bytes = new Uint8Array(0);
let serial = 0;

/** The founder of all lists here. Roots are called like their nodes. */
export const FOUNDER = "ann";

export function grant(signer: RootId, root: RootId): Grant {
  return { kind: "grant", id: `${signer}+${root}`, signer, bytes, root, node: root, signerNode: signer };
}

export function vote(signer: RootId, target: RootId, atMs = 0): Vote {
  return { kind: "vote", id: `${signer}?${target}@${atMs}`, signer, bytes, target, atMs };
}

/** A demotion that says what it is told, whatever the rules are. */
export function forged(signer: RootId, target: RootId, fields: Partial<Demotion> = {}): Demotion {
  const empty = { atMs: 0, authorities: [], votes: [], cited: [], members: new Set<string>() };
  return { kind: "demotion", id: `${signer}-${target}#${serial++}`, signer, bytes, target, ...empty, ...fields };
}

/** The demotion that an honest authority signs by what `list` knows. */
export function demotion(list: RootList, signer: RootId, target: RootId, members: string[] = []): Demotion {
  const draft = draftDemotion(list, { signer, target, members: new Set(members), atMs: 0 });
  assert(draft !== undefined, `${signer} may demote ${target}`);
  return forged(signer, target, draft);
}

/** A list that has taken all of these. */
export function listOf(...statements: Statement[]): RootList {
  const list = new RootList(FOUNDER);
  for (const statement of statements) assert(list.add(statement) === undefined, `${statement.id} is taken`);
  return list;
}

/** Gives `to` all that `from` has. */
export function tell(from: RootList, to: RootList): void {
  for (const statement of from.statements()) to.add(statement);
}

/** The same for lists that have the same statements. */
export function contentOf(list: RootList): string {
  return list.statements().map(({ id }) => id).sort().join(" ");
}
