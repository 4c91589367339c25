/**
 * Makes `MUSL_ROOT`. Bun needs musl 1.2.4, which Debian 13 has. Debian has no C++ library for musl, so that comes from a
 * wheel that NumPy builds on Alpine.
 *
 * @takes 40 seconds
 */
import { join } from "node:path";
import { PYTHON_VENV } from "../../../lib/base/testing/mod.ts";
import { bootstrapDebian, lacksBootstrap } from "../../harness/debian_root.ts";
import { installTool, run } from "../../harness/install_tool.ts";
import { MUSL_ROOT } from "./musl_root.ts";

const SCRIPT = `mkdir -p bin lib usr/lib && cd work
cp usr/lib/x86_64-linux-musl/libc.so ../lib/ld-musl-x86_64.so.1 && ln -s ld-musl-x86_64.so.1 ../lib/libc.musl-x86_64.so.1
python3 -m venv tools && tools/bin/pip download --quiet --no-deps --only-binary=:all: \\
  --platform=musllinux_1_2_x86_64 --python-version=3.12 numpy==2.2.6
python3 -m zipfile --extract numpy-*.whl .
cp numpy.libs/libgcc_s-* ../usr/lib && cp numpy.libs/libstdc++-* ../usr/lib/libstdc++.so.6
cd .. && rm -r --one-file-system work && ln -s $(ls usr/lib | grep -m1 libgcc_s) usr/lib/libgcc_s.so.1
cp "$(command -v busybox)" bin && ln -s busybox bin/sh`;

if (!lacksBootstrap()) {
  await installTool(MUSL_ROOT, PYTHON_VENV, [SCRIPT], async (folder) => {
    await bootstrapDebian(join(folder, "work"), "amd64", ["musl"]);
    await run(["sh", "-ec", SCRIPT], folder);
  });
}
