import { expect, test } from "bun:test";
import { secretsNamedIn, withoutLinks } from "./dockerfile_text.ts";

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
