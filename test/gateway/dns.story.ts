import { expect } from "bun:test";
import { runTool, testWith } from "./clients/tools.ts";

testWith(["dig"], "dig finds the libraries that were unpacked with it", async () => {
  expect((await runTool("dig", ["-v"])).stderr).toStartWith("DiG 9");
});
