import { expect, test } from "bun:test";
import {
  newerSyntaxIn,
  secretsNamedIn,
  withAbsoluteTargets,
  withMountDigests,
  withoutLinks,
  withPlainStages,
} from "./dockerfile_text.ts";

test("a secret is named by its id, or else by its target, and not by a comment or a cache", () => {
  const text = `RUN --mount=type=secret,id=A --mount=id=b.c,type=secret,required \\
    --mount=type=secret,target=/root/.npmrc --mount=type=cache,id=D --mount="type=secret,id=A" true
  # RUN --mount=type=secret,id=E`;
  expect(secretsNamedIn(text)).toEqual(["A", "b.c", ".npmrc"]);
});

test("--link goes from COPY and ADD, and stays in other lines", () => {
  const text = "COPY --link a b\r\n add --from=c --link=true --chown=d e f\nRUN ln --link g\nCOPY --linked h i";
  expect(withoutLinks(text)).toBe("COPY a b\r\n add --from=c --chown=d e f\nRUN ln --link g\nCOPY --linked h i");
});

test("--link goes from a continued line too", () => {
  expect(withoutLinks("COPY \\\r\n  # why\n  --link \\\n  a b")).toBe("COPY \\\r\n  # why\n \\\n  a b");
});

test("each RUN with a bind mount follows the digests of its sources", () => {
  const lines = [
    "RUN --mount=type=cache,target=/a \\\n  --mount=type=bind,source=uv.lock,target=b --mount=src=c,target=c sync",
    "RUN --mount=target=. make",
    "RUN --mount=from=tools,source=/a,target=/a /a",
    "RUN --mount=type=cache,target=/a docker \\\n  run --mount=type=bind,source=/a",
  ];
  expect(lines.map((line) => withMountDigests(line, (path) => path ?? "stage").replace(line, ""))).toEqual([
    "ARG CELL_MOUNTED=uv.lock,c\n",
    "ARG CELL_MOUNTED=.\n",
    "ARG CELL_MOUNTED=stage\n",
    "",
  ]);
});

test("a stage is found in any case and through variables, and the name of an image stays", () => {
  const lines = {
    'ARG MODE="dev"\nARG TAG=1': 'ARG MODE="dev"\nARG TAG=1',
    "FROM --platform=$BUILDPLATFORM node:$TAG AS Dev-arm64": "FROM --platform=$BUILDPLATFORM node:$TAG AS dev-arm64",
    "from ${MODE}-$TARGETARCH as Node\r": "from dev-arm64 as node\r",
    "FROM ${OTHER:-node}": "FROM node",
    "COPY --from=NODE --from=Node:X a --from=Node": "COPY --from=node --from=Node:X a --from=Node",
    "RUN --mount=from=Node,target=/a true": "RUN --mount=from=node,target=/a true",
  };
  expect(withPlainStages(Object.keys(lines).join("\n"), ["TARGETARCH=arm64"])).toBe(Object.values(lines).join("\n"));
});

test("a relative target of a mount lies in the folder of its stage", () => {
  const lines = {
    "FROM a AS one\nWORKDIR /usr\n\n  workdir app\r": "FROM a AS one\nWORKDIR /usr\n\n  workdir app\r",
    "RUN --mount=target=. \\\n --mount=dst=/b c --target=d":
      "RUN --mount=target=/usr/app \\\n --mount=dst=/b c --target=d",
    "FROM a\nWORKDIR $APP\nRUN --mount=type=cache,dst=a b": "FROM a\nWORKDIR $APP\nRUN --mount=type=cache,dst=$APP/a b",
    "FROM one\nRUN --mount=target=a,ro b": "FROM one\nRUN --mount=target=/usr/app/a,ro b",
    "FROM a\nRUN --mount=target=a b": "FROM a\nRUN --mount=target=a b",
  };
  expect(withAbsoluteTargets(Object.keys(lines).join("\n"))).toBe(Object.values(lines).join("\n"));
});

test("newer syntax is named", () => {
  expect(newerSyntaxIn("COPY --chmod=755 a b\nRUN echo $((1 << 2))")).toEqual([]);
  expect(newerSyntaxIn("COPY --chmod=a+x a b\nRUN <<EOF")).toEqual(["a here-document", "--chmod with letters"]);
});
