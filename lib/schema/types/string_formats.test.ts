import { expect, test } from "bun:test";
import { FORMATS } from "./string_formats.ts";

const REFUSED: { [format: string]: string[] } = {
  email: ["nonsense", "a@", "@b.co", "a b@c.de", "a@-b.co", "a@b..co", "a@b@c.de"],
  uuid: [
    "01890a5dac96774bbcceb302099a8057",
    "01890a5d-ac96-774b-bcce-b302099a805",
    "g1890a5d-ac96-774b-bcce-b302099a8057",
  ],
  uri: ["example.org", "/path", "http://a b", "http://a/%zz", "http://a#b#c", "ht tp:x", ""],
  date: ["2026-02-29", "2026-13-01", "2026-00-10", "2026-1-1", "20260101", "2026-04-31"],
  "date-time": ["2026-01-31", "2026-01-31 12:30:00Z", "2026-01-31T12:30:00", "2026-02-30T12:30:00Z"],
  time: ["12:30", "12:30:00", "24:00:00Z", "12:60:00Z", "12:30:00+2"],
  ipv4: ["256.1.1.1", "1.2.3", "01.2.3.4", "1.2.3.4.5", "1.2.3.4 "],
  ipv6: [
    "1::2::3",
    "1:2:3:4:5:6:7",
    "1:2:3:4:5:6:7:8:9",
    ":::",
    "fe80::1%eth0",
    "12345::",
    "1:2:3:4:5:6:7:8::",
    "1.2.3.4::",
  ],
  hostname: ["-a.de", "a-.de", "a..b", "a_b.de", "", "a".repeat(64), `${"a.".repeat(127)}a`],
};

for (const [name, { test: isOne, samples }] of Object.entries(FORMATS)) {
  test(`the format ${name} takes its samples and refuses what only looks like them`, () => {
    expect(samples.filter((text) => !isOne(text))).toEqual([]);
    expect(REFUSED[name]!.filter(isOne)).toEqual([]);
  });
}

test("every format is decided in time proportional to the text", () => {
  const before = process.cpuUsage();
  for (const { test: isOne } of Object.values(FORMATS)) {
    for (const part of ["a", "a.", "a-", ":", "1:", "%41", "0", "a@"]) isOne(part.repeat(200_000));
  }
  expect(process.cpuUsage(before).user / 1000).toBeLessThan(5000);
});

test("unusual addresses that are right are taken", () => {
  for (const text of ["::", "::1", "1::", "1:2:3:4:5:6:7::", "1:2:3:4:5:6:1.2.3.4"]) {
    expect([text, FORMATS["ipv6"]!.test(text)]).toEqual([text, true]);
  }
});

test("a URI of megabytes is one", () => {
  expect(FORMATS["uri"]!.test(`data:image/png;base64,${"A".repeat(3_000_000)}`)).toBe(true);
});
