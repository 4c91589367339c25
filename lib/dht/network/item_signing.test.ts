import { expect, test } from "bun:test";
import { eachInHome } from "../../base/testing/mod.ts";
import { createKeyPair } from "../../net/identity/mod.ts";
import { fromHex, signedBytes, targetOf, toHex } from "../core/mod.ts";
import { CRYPTOGRAPHY, openKeyFile, signItem } from "./item_signing.ts";

const key = fromHex("77ff84905a91936367c01360803104f92432fcd904a43511876df5cdf3e7e548");
const value = "12:Hello World!";

eachInHome(() => {});

test("the vectors of BEP 44 have their targets, and their signatures hold", () => {
  const vectors = [[
    "",
    "4a533d47ec9c7d95b1ad75f576cffc641853b750",
    "305ac8aeb6c9c151fa120f120ea2cfb923564e11552d06a5d856091e5e853cff" +
    "1260d3f39e4999684aa92eb73ffd136e6f4f3ecbfda0ce53a1608ecd7ae21f01",
  ], [
    "foobar",
    "411eba73b6f087ca51a3795d9c8c938d365e32c1",
    "6834284b6b24c3204eb2fea824d82f88883a3d95e8b4a21b8c0ded553d17d17d" +
    "df9a8a7104b1258f30bed3787e6cb896fca78c58f8e03b5f18f14951a87d9a08",
  ]] as const;
  for (const [salt, target, signature] of vectors) {
    const item = { key, salt, seq: 1, value, signature: fromHex(signature) };
    expect(toHex(targetOf(item, CRYPTOGRAPHY))).toBe(target);
    const holds = [1, 2].map((seq) => CRYPTOGRAPHY.verify(key, signedBytes({ ...item, seq }), item.signature));
    expect(holds).toEqual([true, false]);
  }
  expect(toHex(targetOf({ value }, CRYPTOGRAPHY))).toBe("e5f96f6f38320f0f33959cb4d3d656452117aadb");
});

test("a signed item holds under its author's key and no other", () => {
  const item = signItem(createKeyPair(), "\xff\x00", 2n ** 62n, value);
  const holds = [item.key, key, "\xff".repeat(32)].map((one) =>
    CRYPTOGRAPHY.verify(one, signedBytes(item), item.signature)
  );
  expect(holds).toEqual([true, false, false]);
});

test("a home without keys gets one, and keeps it", () => {
  expect(openKeyFile().publicKey).toEqual(openKeyFile().publicKey);
});
