import { testScenarios } from "@khonsu/properties/scenarios";
import { ScenarioWorld } from "./scenario-world.ts";

testScenarios(new URL("../../scenarios/", import.meta.url), () => new ScenarioWorld());
