import { expect, test } from "bun:test";
import { replacementSteps } from "./replacement_steps.ts";

test("the replacement of a public node names the NS records, if a name is delegated", () => {
  const textFor = (name: string | undefined): string => replacementSteps(["vps"], name, " --remote vps2").join("\n");
  expect(textFor("edge.example.com")).toContain("cell domains delegate edge.example.com --remote vps2\n");
  expect(textFor(undefined)).not.toContain("delegate");
});
