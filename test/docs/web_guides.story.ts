/** The guides of sites and programs, typed as written. Each reader has a network namespace, so the gateway gets its default ports. */
import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { Lan, until, whyNoLan } from "../harness/mod.ts";
import { Reader } from "../tutorials/fixtures/reader.ts";

/** Returns the first block of each language in a guide, and the lines of its first block of commands. */
function readGuide(name: string): { block: (language: string) => string; commands: string[] } {
  const page = readFileSync(join(import.meta.dir, `../../docs/services/${name}.md`), "utf8");
  const first = (pattern: RegExp): string => {
    const text = pattern.exec(page)?.[1];
    if (text === undefined) throw new Error(`${name}.md has nothing that matches ${pattern}`);
    return text;
  };
  return {
    block: (language) => first(new RegExp("^```" + language + "\\n([^]*?)^```", "m")),
    commands: first(/\n\n( {4}cell [^]*?)\n\n/).split("\n").map((line) => line.trim()),
  };
}

function readerOn(lan: Lan): Reader {
  return new Reader(lan.hosts[0]!.command.slice(0, -1));
}

describe.skipIf(whyNoLan() !== undefined || lacksTools("curl", "python3"))("from an empty home", () => {
  test("http.md serves a site, and sites.md gives it a redirect, a password and an error page", async () => {
    using lan = new Lan(1);
    await using reader = readerOn(lan);
    const http = readGuide("http");
    reader.write("web/index.ts", http.block("ts"));
    reader.write("web/cell.toml", http.block("toml"));
    for (const line of http.commands) await reader.type(line, line.startsWith("curl") ? ["Hello from /"] : []);

    const sites = readGuide("sites");
    reader.write("web/cell.toml", sites.block("toml"));
    reader.write("web/down.html", "<p>Back soon</p>\n");
    reader.write("password", "sesame\n");
    for (const line of sites.commands) await reader.type(line.includes("secret set") ? `${line} <password` : line);
    const answers = (options: string, pattern: RegExp) =>
      until(async () => pattern.test((await reader.run(`curl -i ${options} localhost:8080/a`)).stdout), `${pattern}`);
    await answers("-H 'Host: www.example.com'", /^HTTP\/1.1 308[^]*location: \w+:\/\/example\.com\/a/i);
    await answers("-H 'Host: example.com'", /^HTTP\/1.1 401/);
    await answers("-H 'Host: example.com' -u ann:sesame", /Hello from \/a/);
    await reader.type("cell stop web");
    await answers("-H 'Host: example.com' -u ann:wrong", /^HTTP\/1.1 503[^]*Back soon/);
  });

  test("programs.md deploys three instances of a Python server", async () => {
    using lan = new Lan(1);
    await using reader = readerOn(lan);
    const { block, commands } = readGuide("programs");
    reader.write("web/cell.toml", block("toml"));
    reader.write("web/app.py", block("python"));
    for (const line of commands) await reader.type(line);
    const { stdout } = await reader.run("cell deploy web --json");
    expect(JSON.parse(stdout)).toMatchObject({ up: 3 });
  });
});
