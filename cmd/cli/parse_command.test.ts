import { expect, test } from "bun:test";
import { command } from "../data/data.ts";
import { parse } from "./parse_command.ts";

/** Returns the name and the operands of the command that `cell data` runs. */
async function chosen(...args: string[]): Promise<string> {
  const data = command();
  let line = "";
  for (const one of [data, ...data.commands]) one.action(() => void (line = `${one.name()}: ${one.args.join(" ")}`));
  await parse(data, args);
  return line;
}

test.each(["push", "pull", "restore", "takeover"])("a service may be named like the subcommand %s", async (name) => {
  expect(await chosen("--", name)).toBe(`cell data: ${name}`);
  expect(await chosen("--json", "--", name)).toBe(`cell data: ${name}`);
  await expect(chosen(name)).rejects.toThrow(`\`cell data [options] -- ${name}\``);
});

test("a subcommand with operands stays a subcommand", async () => {
  expect(await chosen("restore", "--", "push")).toBe("restore: push");
  expect(await chosen("--", "restore", "push")).toBe("restore: push");
  expect(await chosen("push", "orders").catch(String)).toEndWith("<folder>`");
});
