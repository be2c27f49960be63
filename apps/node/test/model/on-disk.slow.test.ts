/** Runs the programs of model.test.ts on the embedded store on disk, and on a node. */
import { howMany } from "@khonsu/properties/how-many";
import { onDisk, oneNode } from "./subjects.ts";
import { testSubject } from "./test-subject.ts";

testSubject("the embedded store on disk", () => onDisk(false), {
  seeds: howMany(1, 3),
  length: howMany(30, 80),
  schemaChanges: howMany(2, 10),
});
testSubject("one node", () => oneNode(false), {
  seeds: howMany(1, 3),
  length: howMany(30, 80),
  schemaChanges: howMany(0, 5),
});
