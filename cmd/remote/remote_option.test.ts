import { expect, test } from "bun:test";
import { takeRemoteOption } from "./remote_option.ts";

test.each(["vps", "root@my-vps.example", "ssh://pi@[fe80::1%eth0]:2222"])("%s is a host, in any position", (host) => {
  expect(takeRemoteOption(["--remote", host, "ps"])).toEqual({ host, words: ["ps"] });
  expect(takeRemoteOption(["ps", `--remote=${host}`, "web"])).toEqual({ host, words: ["ps", "web"] });
});

test.each(["", "-v", "root@-v", "[-v]", "two words", "$HOST", "vps\n"])("%j is no host", (host) => {
  expect(() => takeRemoteOption(["ps", "--remote", host])).toThrow("expected an ssh host");
});

test("a missing host and two hosts are refused", () => {
  expect(() => takeRemoteOption(["ps", "--remote"])).toThrow("expected an ssh host");
  expect(() => takeRemoteOption(["ps", "--remote=a", "--remote=b"])).toThrow("expected one host");
});

test("words after -- are not options", () => {
  const words = ["lock", "job", "--", "git", "--remote", "origin"];
  expect(takeRemoteOption(words)).toEqual({ host: undefined, words });
});
