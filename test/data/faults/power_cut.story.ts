/** The one fault of `make test-long`. A soak plays the others. */
import { cutAllPower } from "./faults.ts";
import { testsOnOneStage } from "./shared_scene.ts";

const test = testsOnOneStage();

test("no answered write is lost when all machines lose their power", (scene) => cutAllPower(scene, "ann"));
