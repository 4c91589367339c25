import { expect, test } from "bun:test";
import type { AnyCommand } from "../command/command.ts";
import { commandTree, ENDLESS } from "../testing/command_tree.ts";

test("every command that ends by itself takes --json", async () => {
  const takesJson = ({ options }: AnyCommand): boolean => options.some(({ long }) => long === "--json");
  const lacking = (await commandTree()).filter(({ command }) => !takesJson(command)).map(({ words }) =>
    words.join(" ")
  );
  expect(lacking.sort()).toEqual([...ENDLESS].sort());
});
