/** The source of a lent service that tries what it may not. Each method returns "done", or the error that stopped it. */
export const PRYING_SOURCE: string = `
import * as fs from "node:fs";
import * as cell from "cell";

async function outcome(attempt: () => unknown): Promise<string> {
  try {
    await attempt();
    return "done";
  } catch (error) {
    return String((error as { code?: string }).code) + ": " + (error as Error).message;
  }
}
const socket = { data() {} };
const kept: Uint8Array[] = [];

export function ping(): string { return "pong"; }
export function variables(): string { return JSON.stringify(process.env); }
export function list(path: string): string[] { return fs.readdirSync(path).sort(); }
export function read(path: string): Promise<string> { return outcome(() => fs.readFileSync(path)); }
export function write(path: string, mebibytes: number): Promise<string> {
  return outcome(() => fs.writeFileSync(path, new Uint8Array(mebibytes * 2 ** 20)));
}
export function dialPort(port: number): Promise<string> {
  return outcome(() => Bun.connect({ hostname: "127.0.0.1", port, socket }));
}
export function dialAbstract(name: string): Promise<string> {
  return outcome(() => Bun.connect({ unix: "\\0" + name, socket }));
}
export function dialPath(path: string): Promise<string> { return outcome(() => Bun.connect({ unix: path, socket })); }
export async function hold(path: string, count: number): Promise<void> {
  for (let made = 0; made < count; made++) await Bun.connect({ unix: path, socket });
  await Bun.sleep(5000);
}
export function call(service: string, method: string, args: string): Promise<string> {
  return outcome(() => (cell as any).connect(service)[method](...JSON.parse(args)));
}
export function spawn(): Promise<string> { return outcome(() => Bun.spawnSync([process.execPath, "--version"])); }
export function shout(lines: number): void { for (let line = 0; line < lines; line++) console.log("noise".repeat(100)); }
export async function hoard(mebibytes: number): Promise<void> {
  for (let count = 0; count < mebibytes; count += 4) {
    kept.push(new Uint8Array(4 * 2 ** 20).fill(1));
    await Bun.sleep(20);
  }
}
/** Computes for this long, and returns the share of a core that it got. */
export function burn(ms: number): number {
  const before = process.cpuUsage();
  const startMs = performance.now();
  while (performance.now() - startMs < ms);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / (performance.now() - startMs);
}
`;
