/** Stands in for `Bun.password`, with the same algorithm and costs. */
import { argon2, randomUUID } from "node:crypto";
import { promisify } from "node:util";

const COSTS = { parallelism: 1, tagLength: 32, memory: 65_536, passes: 2 };

export async function hash(message, nonce = randomUUID()) {
  return `${nonce}:${(await promisify(argon2)("argon2id", { ...COSTS, message, nonce })).toString("hex")}`;
}

export async function verify(message, stored) {
  return await hash(message, stored.split(":")[0]) === stored;
}
