import { expect, test } from "bun:test";
import { runChild } from "./run_child.ts";

test("a child's outcome has both outputs and its exit code", async () => {
  const outcome = await runChild(["sh", "-c", "cat; echo no >&2; exit 3"], { stdin: Buffer.from("yes") });
  expect(outcome).toEqual({ stdout: "yes", stderr: "no\n", exitCode: 3, signalCode: null });
});

test("a child reads no input unless it is given some", async () => {
  expect(await runChild(["cat"], {})).toMatchObject({ stdout: "", exitCode: 0 });
});

test("a child that passes its time limit is ended", async () => {
  const outcome = await runChild(["sleep", "600"], { timeout: 1, killSignal: "SIGKILL" });
  expect(outcome).toMatchObject({ exitCode: 137, signalCode: "SIGKILL" });
});
