import { driver } from "./go/driver.ts";
import { testClient } from "./suite/client_suite.ts";

testClient(driver);
