import { periodicYield } from "../../../base/mod.ts";

/** The SHA-256 of a file. It yields to the event loop, because a board needs seconds for a binary. */
export async function sha256OfFile(path: string): Promise<string> {
  const hasher = new Bun.CryptoHasher("sha256");
  const yieldIfDue = periodicYield();
  for await (const piece of Bun.file(path).stream()) {
    hasher.update(piece);
    await yieldIfDue();
  }
  return hasher.digest("hex");
}
