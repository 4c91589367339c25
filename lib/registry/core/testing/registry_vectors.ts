import { ED25519_TORSION_SUBGROUP } from "@noble/curves/ed25519.js";
import type { Relation } from "../compare_histories.ts";
import { revokeKey } from "../revoke_key.ts";
import { signedLine, START_MS, TestAuthor, testKey } from "./test_author.ts";
import { vouchVectors } from "./vouch_vectors.ts";

/** A file and whether it is valid. `fault` is a part of cell's message; other verifiers need only agree that there is one. */
export interface HistoryVector {
  readonly name: string;
  readonly authority: string;
  readonly file: string;
  readonly fault?: string;
}

/** How `offered` stands to `stored`. Both are valid. */
export interface RelationVector {
  readonly name: string;
  readonly authority: string;
  readonly stored: string;
  readonly offered: string;
  readonly relation: Relation;
}

const GROUP_ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;
const IDENTITY = `01${"00".repeat(31)}`;

/** Every rule of docs/internals/registry-format.md but the limits of size, kept and broken. */
export function historyVectors(): HistoryVector[] {
  const first = TestAuthor.named("alice");
  const alice = first.release("exchange", { description: "Prices in €", methods: ["price"] });
  const { authority, authorityKey, releaseKey } = alice;
  const bob = testKey("bob");
  const carol = testKey("carol");
  const thief = testKey("thief");
  const team = first.keys([releaseKey, bob, carol], 2);
  const teamRelease = team.releaseBody("ledger");
  const next = alice.releaseBody("exchange");
  const dependency = { name: "books", service: "ledger", authority: bob.publicKey, mirrors: ["example.org/ledger"] };
  const source = { hash: Bun.SHA256.hash("a source", "hex"), bytes: 4711 };
  const keys = { kind: "keys", authority, keys: [bob.publicKey], threshold: 1 };
  const alive = { kind: "alive" };
  const weak = alice.sign({ kind: "keys", authority, keys: [`ed25519:${IDENTITY}`], threshold: 1 });
  const anyMessage = Buffer.from(IDENTITY + "00".repeat(32), "hex").toString("base64url");
  const loose = alice.forged(alive).slice(alice.text.length).split("\t")[0]!.replaceAll('":', '" : ');
  const cases: [name: string, file: string, fault?: string][] = [
    ["only keys", first.text],
    ["every kind", alice.release("exchange", { dependencies: [dependency] }).withdraw("exchange", 1).alive().text],
    ["a release with its source", alice.release("exchange", { source }).text],
    ["two of three keys", team.forged(teamRelease, [releaseKey, carol])],
    ["alive by one of three keys", team.forged(alive, [carol])],
    ["no keys", alice.keys([]).text],
    ["an unknown field", alice.forged({ ...alive, later: [1] })],
    ["JSON with spaces", alice.text + signedLine(loose, [releaseKey])],
    ["a time that falls", alice.alive(START_MS - 1).text],
    ["an empty file", "", "empty"],
    ["no last line feed", alice.text.slice(0, -1), "cut off"],
    ["an empty line", `${alice.text}\n`, "not JSON"],
    ["carriage returns", alice.text.replaceAll("\n", "\r\n"), "carriage return"],
    ["a byte-order mark", `\uFEFF${alice.text}`, "not JSON"],
    ["another author's file", TestAuthor.named("mallory").text, "expected the authority"],
    [
      "no keys in line 1",
      alice.forged({ ...alive, number: 1, previous: null }).slice(alice.text.length),
      "begins with",
    ],
    ["a gap", alice.forged({ ...alive, number: 4 }), "gap"],
    ["a wrong hash", alice.forged({ ...alive, previous: "0".repeat(64) }), "wrong hash"],
    ["a day that does not exist", alice.forged({ ...alive, time: "2026-02-30T00:00:00.000Z" }), "time:"],
    ["an unknown kind", alice.forged({ kind: "transfer" }), "kind:"],
    ["a changed field", alice.text.replace("price", "prize"), "wrong signature"],
    ["no signature", alice.forged(alive, []), "number of signatures"],
    ["a stranger's signature", alice.forged(next, [thief]), "wrong signature"],
    ["a release by the authority", alice.forged(next, [authorityKey]), "wrong signature"],
    ["keys by a release key", alice.forged(keys), "wrong signature"],
    ["keys of another authority", alice.forged({ ...keys, authority: thief.publicKey }, [thief]), "the authority"],
    ["a key that was removed", alice.keys([bob]).forged(next), "wrong signature"],
    ["a key listed twice", alice.forged({ ...keys, keys: [bob.publicKey, bob.publicKey] }, [authorityKey]), "twice"],
    ["a threshold above the keys", alice.forged({ ...keys, threshold: 2 }, [authorityKey]), "threshold"],
    ["a threshold of zero", alice.forged({ ...keys, threshold: 0 }, [authorityKey]), "threshold"],
    ["too few signatures", team.forged(teamRelease, [bob]), "number of signatures"],
    ["a spare signature", team.forged(teamRelease, [releaseKey, bob, carol]), "number of signatures"],
    ["one key twice", team.forged(teamRelease, [bob, bob]), "wrong signature"],
    ["signatures out of order", team.forged(teamRelease, [carol, bob]), "wrong signature"],
    ["a padded signature", alice.text.replace(/\n$/, "==\n"), "base64url"],
    ["spare bits in a signature", alice.text.replace(/.(?=\n$)/, nextLetter), "base64url"],
    ["S above the order", alice.text.replace(/[^\t]+(?=\n$)/, withOrderAdded), "wrong signature"],
    ["a key of small order", weak.forged(alive, []).replace(/\n$/, `\t${anyMessage}\n`), "wrong signature"],
    ["a release number again", alice.forged({ ...next, release: 1 }), "expected release 2"],
    ["a name with a path", alice.forged({ ...next, service: "../x" }), "service:"],
    ["a hash in upper case", alice.forged({ ...next, package: "A".repeat(64) }), "package:"],
    ["a source that is no object", alice.forged({ ...next, source: source.hash }), "source:"],
    ["a source without a hash", alice.forged({ ...next, source: { bytes: source.bytes } }), "source.hash:"],
    ["a source of negative size", alice.forged({ ...next, source: { ...source, bytes: -1 } }), "source.bytes:"],
    ["a dependency twice", alice.forged({ ...next, dependencies: [dependency, dependency] }), "twice"],
    ["a withdrawal of nothing", alice.forged({ kind: "withdraw", service: "exchange", release: 2 }), "not released"],
  ];
  return cases.map(([name, file, fault]) => ({ name, authority, file, ...(fault !== undefined && { fault }) }));
}

/** Each way in which two histories can stand to each other. */
export function relationVectors(): RelationVector[] {
  const alice = TestAuthor.named("alice").release("exchange");
  const bob = testKey("bob");
  const carol = testKey("carol");
  const stolen = alice.release("exchange").alive();
  const revoked = stolen.with(revokeKey(stolen.history, {
    stolen: alice.releaseKey.publicKey,
    lastKept: 2,
    next: { kind: "keys", authority: alice.authority, keys: [bob.publicKey], threshold: 1 },
    authorityKey: alice.authorityKey,
    passingKey: carol,
    nowMs: START_MS + 9000,
  }));
  const cases: [name: string, stored: TestAuthor, offered: TestAuthor, Relation][] = [
    ["the same", alice, alice, "same"],
    ["one more line", alice, alice.alive(), "ahead"],
    ["a rollback", alice.alive(), alice, "behind"],
    ["a longer fork", alice.alive(), stolen, "forked"],
    ["keys at the parting, though shorter", stolen, alice.keys([bob]), "overrules"],
    ["the thief's branch afterwards", alice.keys([bob]), stolen, "overruled"],
    ["keys only after the parting", stolen, alice.alive().keys([bob]), "forked"],
    ["later keys at the parting", alice.keys([bob]), alice.keys([carol], 1, START_MS + 9000), "overrules"],
    ["keys of the same time", alice.keys([bob]), alice.keys([carol]), "forked"],
    ["abandoned keys against later ones", alice.alive().keys([carol]), alice.keys([bob]), "forked"],
    ["a revocation, which parts at line 1", stolen, revoked, "overrules"],
  ];
  const { authority } = alice;
  return cases.map(([name, a, b, relation]) => ({ name, authority, stored: a.text, offered: b.text, relation }));
}

/** The text of docs/vectors/registry.json. */
export function registryDocument(): string {
  const about =
    "See docs/internals/registry-format.md. A file is the UTF-8 of its text, and invalid if it has a fault. " +
    "smallOrderKeys has the canonical encodings of the points of small order.";
  const smallOrderKeys = ED25519_TORSION_SUBGROUP.map((digits) => `ed25519:${digits}`);
  const document = {
    about,
    smallOrderKeys,
    histories: historyVectors(),
    relations: relationVectors(),
    vouches: vouchVectors(),
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}

function nextLetter(letter: string): string {
  return String.fromCharCode(letter.charCodeAt(0) + 1);
}

/** A signature that satisfies the same equation. */
function withOrderAdded(signature: string): string {
  const bytes = Buffer.from(signature, "base64url");
  const s = BigInt(`0x${Buffer.from(bytes.subarray(32)).reverse().toString("hex")}`) + GROUP_ORDER;
  bytes.set(Buffer.from(s.toString(16).padStart(64, "0"), "hex").reverse(), 32);
  return bytes.toString("base64url");
}
