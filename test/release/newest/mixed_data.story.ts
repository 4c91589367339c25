import { testMixedData } from "../previous/mixed_data.ts";
import { NEWEST_RELEASE } from "../previous/released_binary.ts";

testMixedData(NEWEST_RELEASE);
