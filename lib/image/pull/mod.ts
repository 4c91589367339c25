/**
 * The two steps from a reference to a root. A deploy calls `resolveImage` once, and pins the digest. Each node then calls
 * `pullImage`, which asks its own store, then its peers, and the registry last.
 *
 * **An agent only passes on what its peers send**, with asynchronous writes. A child, `cell __image`, talks to the registry
 * and unpacks each layer while the later ones arrive. Turned down: a thread, which would leave its memory in the agent, and
 * its locks too if it were terminated. The child gets the login on its input, and ends when that closes.
 */
export { fetchDocuments } from "./fetch_documents.ts";
export { servePull } from "./pull_child.ts";
export { downloadImage, pullImage, type PullOptions } from "./pull_image.ts";
export { resolveImage } from "./resolve_image.ts";
