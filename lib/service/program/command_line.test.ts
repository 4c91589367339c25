import { expect, test } from "bun:test";
import { chmodSync } from "node:fs";
import { TestHome } from "../testing/mod.ts";
import { assertInterpreter, findProgram, withPlaceholders } from "./command_line.ts";

test("placeholders are replaced inside of words, once, and other braces stay", () => {
  const values = { host: () => "127.0.0.1", port: () => "80", data: () => "/$&/{port}" };
  expect(withPlaceholders(["{host}:{port}", "{data}/db", "{print $1}"], values))
    .toEqual(["127.0.0.1:80", "/$&/{port}/db", "{print $1}"]);
});

test("a program is found in the folder, in node_modules/.bin and on the PATH", async () => {
  await using home = new TestHome();
  const [server, tool] = ["server", "node_modules/.bin/tool"].map((name) => home.write(name, "#!/bin/sh"));
  home.write("sh/a folder is no program", "");
  expect(() => findProgram("./server", home.folder)).toThrow("chmod +x ./server");
  for (const path of [server!, tool!]) chmodSync(path, 0o755);
  expect(["./server", "server", "tool", "sh"].map((word) => findProgram(word, home.folder)))
    .toEqual([server!, server!, tool!, Bun.which("sh")!]);
  expect(() => findProgram("./tool", home.folder)).toThrow("was not found among the service's files");
  expect(() => findProgram("no-such-program", home.folder)).toThrow("nor on the PATH");
});

test("a script needs its interpreter, also behind env", async () => {
  await using home = new TestHome();
  const check = (line: string): void => assertInterpreter(home.write("job", `${line}\ntrue`), home.folder);
  for (const line of ["#!/bin/sh -e", "#!/usr/bin/env sh", "#!/usr/bin/env -S sh -e", "binary"]) check(line);
  expect(() => check("#!/bin/nosuch")).toThrow("lacks /bin/nosuch");
  expect(() => check("#!/usr/bin/env nosuch")).toThrow("lacks nosuch");
});

test("a script whose Windows line end spoils its first line is refused with that reason", async () => {
  await using home = new TestHome();
  const find = (text: string): string => (chmodSync(home.write("job", text), 0o755), findProgram("./job", home.folder));
  for (const line of ["#!/bin/sh", "#!/usr/bin/env python3", "#! /bin/bash -e"]) {
    expect(() => find(`${line}\r\ntrue\r\n`)).toThrow("./job has Windows line ends");
  }
  for (const text of ["#!/usr/bin/perl -w\r\n", "#!/bin/sh\necho '\r\n'"]) find(text);
});
