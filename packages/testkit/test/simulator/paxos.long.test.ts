import { testSeeds } from "./test-seeds.ts";

testSeeds("paxos", 200);
