import { join } from "node:path";

/** A Python environment with uv, and in `wheels/` the `REQUIREMENTS` for x64 and arm64. */
export const TOOLS: string = join(import.meta.dir, "../../node_modules/.cache/platform-tools");

/** The dependencies of the FastAPI project. */
export const REQUIREMENTS: readonly string[] = ["fastapi==0.171.0", "pydantic==2.14.4", "uvicorn==0.59.1"];
