import { expect, test } from "bun:test";
import { seededRandom } from "../../base/mod.ts";
import { decodeBencode, DEPTH_MAX, encodeBencode } from "./bencode.ts";
import { toHex } from "./binary_string.ts";
import { addressText, mayTell, packAddress, scopeOf } from "./compact_address.ts";
import { contactsIn, decodeKrpc, encodeQuery, encodeReply, type Query, type Reply } from "./krpc.ts";
import { isSecureId, secureId } from "./secure_node_id.ts";

const QUERIER_ID = "abcdefghij0123456789";
const OTHER = "mnopqrstuvwxyz123456";

test("bencoding reads its one spelling, and writes it again", () => {
  for (
    const text of ["0:", "4:spam", "i0e", "i-3e", "i9223372036854775807e", "l4:spami42ee", "d9:__proto__de1:ai1ee"]
  ) {
    expect(encodeBencode(decodeBencode(text)!)).toBe(text);
  }
  expect(decodeBencode("i9007199254740993e")).toBe(9007199254740993n);
});

test("bencoding refuses every other spelling", () => {
  const deep = "l".repeat(DEPTH_MAX + 1) + "e".repeat(DEPTH_MAX + 1);
  const wrong = [
    "",
    "e",
    ":",
    "04:spam",
    "5:spam",
    "-1:",
    "i03e",
    "i-0e",
    "ie",
    "i1",
    "i1.5e",
    "i9223372036854775808e",
  ];
  for (const text of [...wrong, "l", "d1:ae", "di1ei1ee", "d1:bi1e1:ai1ee", "d1:ai1e1:ai1ee", "i1ei2e", deep]) {
    expect([text, decodeBencode(text)]).toEqual([text, undefined]);
  }
  expect(decodeBencode(deep.slice(1, -1))).toBeDefined();
  expect(decodeBencode(`${"9".repeat(400)}:`)).toBeUndefined();
});

test("queries are the example packets of BEP 5", () => {
  expect(encodeQuery("aa", "ping", { id: QUERIER_ID })).toBe(`d1:ad2:id20:${QUERIER_ID}e1:q4:ping1:t2:aa1:y1:qe`);
  expect(encodeQuery("aa", "find_node", { target: OTHER, id: QUERIER_ID }))
    .toBe(`d1:ad2:id20:${QUERIER_ID}6:target20:${OTHER}e1:q9:find_node1:t2:aa1:y1:qe`);
  const args = { id: QUERIER_ID, implied_port: 1, info_hash: OTHER, port: 6881, token: "aoeusnth" };
  const announce = `d1:ad2:id20:${QUERIER_ID}12:implied_porti1e9:info_hash20:${OTHER}4:porti6881e5:token8:aoeusnthe` +
    "1:q13:announce_peer1:t2:aa1:y1:qe";
  expect(encodeQuery("aa", "announce_peer", args)).toBe(announce);
  expect(Object.fromEntries((decodeKrpc(announce) as Query).args)).toEqual(args);
});

test("the example answers of BEP 5 are read", () => {
  const peers = decodeKrpc(
    `d1:rd2:id20:${QUERIER_ID}5:token8:aoeusnth6:valuesl6:axje.u6:idhtnmee1:t2:aa1:y1:re`,
  ) as Reply;
  expect([peers.sender, peers.values.get("values"), contactsIn(peers.values, 4)]).toEqual([
    QUERIER_ID,
    ["axje.u", "idhtnm"],
    [],
  ]);
  expect(decodeKrpc("d1:eli201e23:A Generic Error Ocurrede1:t2:aa1:y1:ee"))
    .toEqual({ kind: "refusal", transaction: "aa", code: 201 });
});

test("what is sent is canonical, and a message may have unsorted keys but its value may not", () => {
  const address = packAddress("192.0.2.7", 1);
  for (
    const packet of [
      encodeQuery("t", "get", { id: QUERIER_ID }, true),
      encodeReply("t", address, { v: "x", id: QUERIER_ID }),
    ]
  ) {
    expect(decodeBencode(packet)).toBeDefined();
  }
  const put = (value: string) => decodeKrpc(`d1:y1:q1:t1:t1:q3:put1:ad1:v${value}2:id20:${QUERIER_ID}ee`);
  expect(put("d1:ai1e1:bi1ee")).toMatchObject({ method: "put", sender: QUERIER_ID });
  expect(put("d1:bi1e1:ai1ee")).toBeUndefined();
});

test("ids are derived as in the vectors of BEP 42", () => {
  const vectors = [
    ["124.31.75.21", 1, "5fbfbf"],
    ["21.75.31.124", 86, "5a3ce9"],
    ["65.23.51.170", 22, "a5d432"],
    ["84.124.73.14", 65, "1b0321"],
    ["43.213.53.83", 90, "e56f6c"],
  ] as const;
  for (const [host, last, start] of vectors) {
    const address = packAddress(host, 6881);
    const id = secureId(address, seededRandom(1), last);
    expect([parseInt(toHex(id).slice(0, 6), 16) >> 3, id.charCodeAt(19)]).toEqual([parseInt(start, 16) >> 3, last]);
    expect([isSecureId(id, address), isSecureId(id, packAddress("198.51.100.1", 1))]).toEqual([true, false]);
  }
  const six = packAddress("2001:db8::7", 1);
  expect([isSecureId(secureId(six, seededRandom(1)), six), isSecureId(QUERIER_ID, six)]).toEqual([true, false]);
  expect(isSecureId(QUERIER_ID, packAddress("192.168.1.2", 1))).toBe(true);
});

test("a node on the internet cannot name private addresses, and nobody a group or port 0", () => {
  const [loopback, lan, internet] = ["127.0.0.1", "10.0.0.1", "192.0.2.7"].map((host) => packAddress(host, 1));
  const named = (reporter: string) => [loopback!, lan!, internet!].map((told) => mayTell(reporter, told));
  expect([loopback!, lan!, internet!].map(named)).toEqual([[true, true, true], [false, true, true], [
    false,
    false,
    true,
  ]]);
  const scopes = ["224.0.0.1", "0.1.2.3", "ff02::1", "::ffff:127.0.0.1", "fe80::1", "::1", "fd00::1", "169.254.1.1"]
    .map((host) => scopeOf(packAddress(host, 1)));
  expect(scopes).toEqual(["none", "none", "none", "none", "none", "loopback", "private", "private"]);
  expect(scopeOf(packAddress("192.0.2.7", 0))).toBe("none");
  expect(addressText(packAddress("2001:db8::7", 9045))).toBe("[2001:db8::7]:9045");
});
