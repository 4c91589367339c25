import { driver } from "./go/build_driver.ts";
import { testClient } from "./suite/client_suite.ts";

testClient(driver);
