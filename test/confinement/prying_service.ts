/** A service that makes each attempt which its story asks for, and tells the outcome. */
import { event, method } from "cell";

const paid = event<string>("paid");
const heard: string[] = [];

export const onPaid = method({ on: "paid" }, async (text: string) => void heard.push(text));

export const events = (): string[] => heard;

export const log = (text: string): void => console.log(text);

export async function publish(text: string): Promise<void> {
  await paid(text);
}

export async function publishLater(text: string, key: string): Promise<void> {
  await paid.later(text, { after: "3s", key });
}

/** Runs a shell's script, in which `$0` is the command `cell`. Returns "ok" or "failed", and the output. */
export async function sh(script: string): Promise<string> {
  const { exitCode, stdout, stderr } = await Bun.$`sh -c ${script} ${process.execPath}`.quiet().nothrow();
  return `${exitCode === 0 ? "ok" : "failed"}: ${stdout}${stderr}`.trim();
}

export async function get(url: string): Promise<string> {
  return await fetch(url, { signal: AbortSignal.timeout(5000) }).then((answer) => answer.text(), () => "unreachable");
}

export async function connects(hostname: string, port: number): Promise<boolean> {
  const socket = await Bun.connect({ hostname, port, socket: { data() {} } }).catch(() => undefined);
  socket?.end();
  return socket !== undefined;
}
