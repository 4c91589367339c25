import { DAY } from "../../../base/mod.ts";
import { vouchFor } from "../open_service.ts";
import { START_MS, TestAuthor, testKey } from "./test_author.ts";

/** A valid file, and the hosts that it vouches for at the time `at`, for the service `exchange`. */
export interface VouchVector {
  readonly name: string;
  readonly authority: string;
  readonly file: string;
  readonly at: string;
  readonly hosts: readonly string[];
}

/** Every rule for vouches of docs/internals/registry-format.md, kept and broken. */
export function vouchVectors(): VouchVector[] {
  const alice = TestAuthor.named("alice").release("exchange", { open: { anyHost: false } });
  const bob = testKey("bob");
  const carol = testKey("carol");
  const host = testKey("host").publicKey;
  const vouch = vouchFor("exchange", host, 2 * DAY, START_MS);
  const end = vouchFor("exchange", host, 0, START_MS);
  const team = alice.keys([bob, carol], 2);
  const fieldOf = ({ history }: TestAuthor) => JSON.parse(history.lines.at(-1)!.json).vouch;
  const single = fieldOf(alice.vouch(vouch));
  const both = fieldOf(team.vouch(vouch, [bob, carol]));
  const [ofBob, ofCarol] = both.signatures;
  const alive = (author: TestAuthor, field: unknown) =>
    author.forged({ kind: "alive", vouch: field }, [author === team ? bob : alice.releaseKey]);
  const cases: [name: string, file: string, isVouched: boolean][] = [
    ["a vouch", alice.vouch(vouch).text, true],
    ["a vouch by two keys", alive(team, both), true],
    ["a vouch in a release", alice.release("exchange", { vouch }).text, true],
    ["a vouch whose key was removed later", alice.vouch(vouch).keys([bob]).text, true],
    ["a malformed end", alive(alice.vouch(vouch), end), true],
    ["an expired vouch", alice.vouch(vouchFor("exchange", host, DAY, START_MS)).text, false],
    ["an ended vouch", alice.release("exchange", { vouch }).vouch(end).text, false],
    ["a vouch for another service", alice.vouch({ ...vouch, service: "ledger" }).text, false],
    ["a vouch in another service's release", alice.release("ledger", { vouch }).text, false],
    ["too few inner signatures", alive(team, { ...both, signatures: [ofBob] }), false],
    ["one inner signature twice", alive(team, { ...both, signatures: [ofBob, ofBob] }), false],
    ["inner signatures out of order", alive(team, { ...both, signatures: [ofCarol, ofBob] }), false],
    ["an inner signature that is no base64url", alive(alice, { ...single, signatures: ["?"] }), false],
    ["a changed end", alive(alice, { ...single, until: "2099-01-01T00:00:00.000Z" }), false],
    ["a vouch repeated after its end", alive(alice.vouch(vouch).vouch(end), single), false],
    ["a vouch that is null", alive(alice, null), false],
    ["malformed fields in a release", alice.forged({ ...alice.releaseBody("exchange"), open: 1, vouch: [] }), false],
  ];
  const at = new Date(START_MS + DAY).toISOString();
  const { authority } = alice;
  return cases.map(([name, file, isVouched]) => ({ name, authority, file, at, hosts: isVouched ? [host] : [] }));
}
