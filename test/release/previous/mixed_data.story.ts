import { testMixedData } from "./mixed_data.ts";

testMixedData("cfcee229");
