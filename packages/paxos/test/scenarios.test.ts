import { testScenarios } from "@khonsu/properties/scenarios";
import { Scenario } from "./scenario.ts";

testScenarios(new URL("../scenarios/", import.meta.url), () => new Scenario());
