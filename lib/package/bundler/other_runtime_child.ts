/** The script that `runInOtherRuntime` starts. It must work on Bun 1.4.5. */
import { type BundlerRun, runBundler } from "./run_bundler.ts";

const { run, cwd }: { run: BundlerRun; cwd: string } = await Bun.stdin.json();
process.chdir(cwd);
const result = await runBundler(run);
const outputs = result.outputs.map((output) => ({ ...output, bytes: output.bytes.toBase64() }));
await Bun.write(Bun.stdout, JSON.stringify({ ...result, outputs }));
