import { expect, test } from "bun:test";
import { seededRandom } from "../../base/mod.ts";
import { RUN_SEED } from "../../base/testing/mod.ts";
import { RequestRecorder } from "../http_mapping/mod.ts";
import { HttpProxy } from "./http_proxy.ts";
import { SiteTable } from "./site_table.ts";

const random = seededRandom(RUN_SEED);
const below = (limit: number): number => Math.floor(random() * limit);
const pick = <T>(...choices: T[]): T => choices[below(choices.length)]!;

/** An address as a number, so that the test decides by arithmetic who is inside. */
interface Address {
  readonly bits: 32 | 128;
  readonly value: bigint;
}

/** The second proxy is itself a welcome visitor. */
const PROXIES = ["198.51.100.1", "192.168.0.1"];
const ALLOWED: readonly (Address & { prefix: number })[] = [
  { bits: 32, value: 0xc0a80000n, prefix: 16 },
  { bits: 32, value: 0x64400000n, prefix: 10 },
  { bits: 32, value: 0xcb007107n, prefix: 32 },
  { bits: 128, value: 0xfd7a115ca1e0n << 80n, prefix: 48 },
];

function isInside({ bits, value }: Address): boolean {
  return ALLOWED.some((range) => range.bits === bits && (range.value ^ value) >> BigInt(bits - range.prefix) === 0n);
}

/** An address that differs from an allowed one in one bit, often next to the end of the prefix. */
function nearAddress(): Address {
  const { bits, value, prefix } = pick(...ALLOWED);
  const flipped = Math.min(bits - 1, pick(prefix - 1, prefix, below(bits)));
  return { bits, value: value ^ 1n << BigInt(bits - 1 - flipped) };
}

function textOf({ bits, value }: Address): string {
  const digits = value.toString(16).padStart(bits / 4, "0");
  return bits === 32 ? Buffer.from(digits, "hex").join(".") : digits.match(/.{4}/g)!.join(":");
}

/** One of the ways in which proxies write an address. */
function spelled(address: Address): string {
  const text = textOf(address);
  if (address.bits === 32) return pick(text, `${text}:4711`, `::ffff:${text}`, `[::ffff:${text}]:80`, `::FFFF:${text}`);
  return pick(
    text,
    text.toUpperCase(),
    `[${text}]`,
    `[${text}]:4711`,
    new URL(`http://[${text}]`).hostname.slice(1, -1),
  );
}

function forged(): string {
  const entry = (): string => pick(spelled(pick(...ALLOWED)), ...PROXIES, "", "unknown", "0xc0a80002", '"192.168.0.2');
  return Array.from({ length: below(4) }, entry).join(pick(",", ", ", " ", ";"));
}

const proxy = new HttpProxy({
  name: "gateway",
  trustedProxies: PROXIES,
  tracer: undefined,
  recorder: new RequestRecorder(undefined),
  stopping: new AbortController().signal,
  log() {},
});
const settings = JSON.stringify({ "cell.http.allow_from": ALLOWED.map((one) => `${textOf(one)}/${one.prefix}`) });
const site = new SiteTable(
  [{ service: "wiki", hosts: [], path: "/", methods: null }],
  [{ service: "wiki", hasPassword: false, redirectFrom: [], redirectTo: "", settings }],
).ofService("wiki")!.site!;

function admits(peer: string, forwardedFor: string): boolean {
  const others = ["x-real-ip", "x_forwarded_for", "forwarded", "keep-alive"].map((name) => [name, forged()]);
  const connection = pick("keep-alive", "x-forwarded-for");
  const headers = { ...Object.fromEntries(others), connection, "x-forwarded-for": forwardedFor };
  return proxy.admits(site, proxy.headOf(new Request("http://wiki/", { headers }), undefined as never, "/", peer));
}

test(`only the real address decides, however it is spelled and whatever the visitor adds (seed ${RUN_SEED})`, () => {
  const outcomes = new Set<boolean>();
  for (let round = 0; round < 3000; round++) {
    const visitor = nearAddress();
    if (PROXIES.includes(textOf(visitor))) continue;
    const direct = visitor.bits === 32 ? pick("", "::ffff:") + textOf(visitor) : textOf(visitor);
    const chain = [forged(), spelled(visitor), ...pick([], [pick(...PROXIES)])].join(", ");
    const isWelcome = isInside(visitor);
    expect([chain, admits(direct, forged()), admits(pick(...PROXIES), chain)]).toEqual([chain, isWelcome, isWelcome]);
    outcomes.add(isWelcome);
  }
  expect(outcomes.size).toBe(2);
});

test.each(["unknown", "_hidden", "192.168.0.2,", "192.168.0.2, unix:", "192.168.000.002", "unknown, 192.168.0.1"])(
  "a visitor whom a welcome proxy calls %j stays outside",
  (forwardedFor) => expect(admits("192.168.0.1", forwardedFor)).toBe(false),
);

test("a proxy's own request counts by its own address", () => {
  expect(PROXIES.map((peer) => admits(peer, ""))).toEqual([false, true]);
});
