import { afterAll, expect, test } from "bun:test";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DAY } from "../../lib/base/mod.ts";
import { type Certificate, checkOwnCertificate } from "../../lib/gateway/certificates/certificate.ts";
import { issue } from "../../lib/gateway/certificates/testing/test_issuer.ts";
import { readCertificateFiles } from "./certificate_files.ts";

const folder = mkdtempSync(join(tmpdir(), "cell-test-"));
afterAll(() => rmSync(folder, { recursive: true }));
const issuer = await issue("issuer.example.net");
const { chain: leaf, key } = await issue("*.Example.com", { issuer });
const chain = leaf + issuer.chain;
const keyAs = (options: object): string | Buffer =>
  createPrivateKey(key).export({ type: "sec1", format: "pem", ...options });

function read(...contents: (string | Buffer)[]): Certificate {
  const paths = contents.map((_, index) => join(folder, `${index}.pem`));
  paths.forEach((path, index) => writeFileSync(path, contents[index]!));
  return checkOwnCertificate("shop.example.com", readCertificateFiles(paths), Date.now());
}

test.each<[string, (string | Buffer)[]]>([
  ["swapped", [key, chain]],
  ["in one file", [key + chain]],
  ["with the issuer first, and the leaf twice", [issuer.chain + leaf + leaf, key]],
  ["joined without a line end", [leaf.trim() + issuer.chain, key]],
  ["from Windows", [`\ufeff${chain.replaceAll("\n", "\r\n")}`, Buffer.from(`\ufeff${key}`, "utf16le")]],
  ["indented, or on one line", [chain.replace(/^/gm, "    "), key.replaceAll("\n", " ")]],
  ["with comments in Latin-1", [Buffer.from(`subject=Müller\n${chain}`, "latin1"), key]],
  ["of openssl ecparam", [
    chain,
    `-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n${keyAs({})}`,
  ]],
  ["in DER", [new X509Certificate(leaf).raw, issuer.chain, keyAs({ format: "der" })]],
])("files %s give the same certificate", (_, contents) => {
  expect(read(...contents)).toMatchObject({ chain, key });
});

test.each<[string, (string | Buffer)[]]>([
  ["expected a certificate or a key in PEM", [chain, ""]],
  ["found no whole private key", [chain, chain]],
  ["found no whole certificate", [chain.replace(/\n.*/, ""), key]],
  ["is cut off", [chain.slice(0, -100), key]],
  ["the key belongs to another certificate", [leaf, issuer.key]],
  ["it is for issuer.example.net", [issuer.chain, issuer.key]],
  ["has a passphrase", [chain, keyAs({ cipher: "aes-128-cbc", passphrase: "secret" })]],
  ["its key has a passphrase", [chain, keyAs({ type: "pkcs8", cipher: "aes-128-cbc", passphrase: "secret" })]],
  ["it expired at", Object.values(await issue("shop.example.com", { fromMs: Date.now() - 91 * DAY }))],
  ["it is not valid before", Object.values(await issue("shop.example.com", { fromMs: Date.now() + DAY }))],
])("wrong files are refused with: %s", (message, contents) => {
  expect(() => read(...contents)).toThrow(message);
});

test("of several certificates for one key, the one for the host that lasts longest is used", async () => {
  const others = await Promise.all([
    issue("*.example.com", { key, issuer, fromMs: Date.now() - 91 * DAY }),
    issue("*.example.com", { key, issuer, fromMs: Date.now() - 80 * DAY }),
    issue("other.example.net", { key, issuer, lifeMs: 300 * DAY }),
  ]);
  for (const other of others) {
    expect(read(other.chain + chain, key).chain).toBe(chain);
    expect(read(chain + other.chain, key).chain).toBe(chain);
  }
});

test("a chain lacks its intermediate unless it has the leaf's signer", async () => {
  const [namesake, selfSigned] = await Promise.all([issue("issuer.example.net"), issue("shop.example.com")]);
  const files = [[leaf, key], [leaf + namesake.chain, key], [chain, key], Object.values(selfSigned)];
  expect(files.map((one) => read(...one).lacksIntermediate)).toEqual([true, true, false, false]);
});
