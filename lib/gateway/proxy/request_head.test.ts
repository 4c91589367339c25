import { expect, test } from "bun:test";
import { requestHead } from "./request_head.ts";
import { TrustedProxies } from "./trusted_proxies.ts";

const PROXIES = new TrustedProxies(["10.0.0.0/8", "::1"]);
const FORGED = {
  "x-forwarded-for": "6.6.6.6, 198.51.100.7:4711, 10.0.0.2",
  "x-forwarded-proto": "https",
  "x-forwarded-host": "outer.example",
  "x-forwarded-port": "444",
  "x-real-ip": "6.6.6.6",
  "forwarded": "for=6.6.6.6",
  "x_forwarded_for": "6.6.6.6",
};

function headOf(peer: string, given: Record<string, string>, method = "POST"): { address: string; headers: object } {
  const request = { method, url: "http://shop/", headers: new Headers({ host: "shop", ...given }) };
  const { address, headers } = requestHead(request, "/", peer, PROXIES);
  const pairs = headers.flatMap((name, index) => index % 2 === 0 ? [[name, headers[index + 1]]] : []);
  return { address, headers: Object.fromEntries(pairs) };
}

const own = (address: string): object => ({
  "host": "shop",
  "x-forwarded-for": address,
  "x-forwarded-proto": "http",
  "x-forwarded-host": "shop",
  "x-forwarded-port": "80",
});

test("a client cannot forge the headers of a proxy", () => {
  expect(headOf("::ffff:203.0.113.5", FORGED)).toEqual({ address: "203.0.113.5", headers: own("203.0.113.5") });
});

test("behind trusted proxies the client is the last address that is none of them", () => {
  const { x_forwarded_for: _, ...kept } = FORGED;
  expect(headOf("10.0.0.1", FORGED)).toEqual({
    address: "198.51.100.7",
    headers: { ...kept, "host": "shop", "x-forwarded-for": `${FORGED["x-forwarded-for"]}, 10.0.0.1` },
  });
  expect(headOf("::1", { "x-forwarded-for": "[2001:db8::1]:80" }).address).toBe("2001:db8::1");
  expect(headOf("::1", { "x-forwarded-for": "1.2.3.4, unknown" }).address).toBe("::1");
  expect(headOf("::1", {})).toEqual({ address: "::1", headers: own("::1") });
});

test.each<[Record<string, string>, string]>([
  [{ host: "shop:8080" }, "8080"],
  [{ host: "[::1]" }, "80"],
  [{ host: "shop:0" }, "80"],
  [{ host: "shop:65536" }, "80"],
  [{ "connection": "X-Forwarded-Port", "x-forwarded-port": "444" }, "80"],
  [{ "x-forwarded-proto": "https" }, "443"],
  [{ "host": "inner:8080", "x-forwarded-host": "outer, inner:81", "x-forwarded-proto": "https,http" }, "443"],
  [{ "x-forwarded-host": "[::1]:8443, inner", "x-forwarded-proto": "https" }, "8443"],
])("the forwarded port of %j is the one that the client has used", (given, port) => {
  expect(headOf("::1", given).headers).toMatchObject({ "x-forwarded-port": port });
});

test("hop-by-hop headers stay behind, and Connection cannot remove those of the gateway or the framing", () => {
  const connection = "X-Secret, Host, Content-Length, X-Forwarded-For";
  const given = { connection, "x-secret": "1", "te": "trailers", "proxy": "evil", "content-length": "3" };
  expect(headOf("1.2.3.4", given).headers).toEqual({ ...own("1.2.3.4"), "content-length": "3" });
  expect(headOf("1.2.3.4", given, "GET").headers).toEqual(own("1.2.3.4"));
});
