import { expect, test } from "bun:test";
import { tolerating, UsageError } from "../../lib/base/mod.ts";
import { forEachFixedSeed, mutateText, seedCount, SOAK_LIMIT_MS } from "../../lib/base/testing/mod.ts";
import { parseHost } from "./parse_host.ts";

const SEEDS = seedCount(300, 20_000, 500_000);
const HOSTS = ["shop.example.com", "*.example.com", "https://Bücher.example/", "10.0.0.1"];
const PIECES = [..."./:@*-_%\\\u3002\u00ad\uff0a\uff0f", "xn--", "0x7f", "%2f", "[::1]", "a.".repeat(5000)];

test("an odd host is refused, or is a plain name that reads back", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const host = tolerating(UsageError, () => parseHost(mutateText(random.pick(HOSTS), random, PIECES)));
    if (host === undefined) return;
    // A host names the files of its certificate.
    expect(host).toMatch(/^(?:\*\.)?[a-z0-9_-]+(?:\.[a-z0-9_-]+)*$/);
    expect(parseHost(host)).toBe(host);
  });
}, SOAK_LIMIT_MS);
