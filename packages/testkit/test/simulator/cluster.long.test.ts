import { testSeeds } from "./test-seeds.ts";

testSeeds("cluster", 25);
