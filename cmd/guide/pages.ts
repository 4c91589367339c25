/** The manual inside the binary. Import this file lazily, so that no other command and no worker loads the text. */
import { basename } from "node:path";
import { packedPages } from "./embed_pages.ts" with { type: "macro" };

/** One page of the manual. */
export interface GuidePage {
  /** The path below `docs`. */
  readonly path: string;
  readonly topic: string;
  readonly title: string;
  readonly markdown: string;
}

/** The topic that a word or a path names: "docs/operating/HTTPS.md#renewal" names "https". */
export function topicOf(name: string): string {
  const topic = basename(name.toLowerCase().replace(/#.*/, ""), ".md").replace(/[ ._]/g, "-");
  // The manual and the node.toml of 0.4.0 name this topic.
  return topic === "kept-services" ? "placement" : topic;
}

/** All pages for users. */
export function guidePages(): GuidePage[] {
  const json = Bun.zstdDecompressSync(Buffer.from(packedPages(), "base64")).toString();
  return Object.entries<string>(JSON.parse(json)).map(([path, markdown]) => {
    const title = /^# (.*)/m.exec(markdown)?.[1] ?? path;
    return { path, topic: topicOf(path), title: title.replaceAll("`", ""), markdown };
  });
}
