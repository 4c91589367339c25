/** The values of GOOS and GOARCH that `go build` treats as a build constraint at the end of a file name. */
const PLATFORMS = `
  aix android darwin dragonfly freebsd hurd illumos ios js linux nacl netbsd openbsd plan9 solaris wasip1 windows zos
  386 amd64 amd64p32 arm armbe arm64 arm64be loong64 mips mipsle mips64 mips64le mips64p32 mips64p32le ppc ppc64
  ppc64le riscv riscv64 s390 s390x sparc sparc64 wasm
`.trim().split(/\s+/);

/** Returns why `go build` would ignore a file of this name, or undefined if it would not. */
export function fileNameProblem(fileName: string, content = "client"): string | undefined {
  if (!/^[^_.].*\.go$/.test(fileName)) return "Go builds only files whose name ends with .go and begins without _ or .";
  if (fileName.endsWith("_test.go")) return `Go takes a file of this name for a test. Try ${content}.go`;
  const platform = /_([^_]+)$/.exec(fileName.split(".")[0]!)?.[1] ?? "";
  return PLATFORMS.includes(platform)
    ? `Go builds a file of this name only for ${platform}. Try ${content}.go`
    : undefined;
}
