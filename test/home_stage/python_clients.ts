/** Generated Python clients of the service hello, run on a node of the home stage. */
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { type ClusterNode, whyNoHomeStage } from "../harness/mod.ts";

/** The agents' user may be unable to reach any other Python than the system's. */
const PYTHON = "/usr/bin/python3";

/** Whether the stories that use these clients are skipped. */
export function lacksPythonStage(): boolean {
  return whyNoHomeStage() !== undefined || lacksTools("python3", "setpriv");
}

/** Generates a client of hello as it runs now, and returns its source. */
export async function generatePython(node: ClusterNode): Promise<string> {
  return (await node.ok(["generate", "hello", "--language", "python"])).stdout;
}

/** Makes a call `count` times, each with a new client. Returns the answers, and the code of each error. */
export function callFromPython(node: ClusterNode, client: string, call: string, count = 1): Promise<unknown[]> {
  return runPython(
    node,
    client,
    `import json
from hello_client import CellError, HelloClient
def answer():
    try:
        with HelloClient() as client:
            return client.${call}
    except CellError as error:
        return error.code
print(json.dumps([answer() for _ in range(${count})]))
`,
  );
}

/** Runs a program that imports `hello_client`, and returns the JSON list that it prints. */
export async function runPython(node: ClusterNode, client: string, source: string): Promise<unknown[]> {
  node.write("hello_client.py", client);
  const program = node.write("program.py", source);
  const asUser = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"];
  const { exit, stdout, stderr } = await node.cell([program], { command: [...asUser, PYTHON, "-B"] });
  if (exit !== 0) throw new Error(`${node.name}: python exited with ${exit}:\n${stderr}`);
  return JSON.parse(stdout) as unknown[];
}
