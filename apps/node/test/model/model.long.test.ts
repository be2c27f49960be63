/** Runs the programs of model.test.ts on the other kinds of store and through the other entry points. */
import { onDisk, oneNode, onOwnStorage, sharedStore, simulatedCluster } from "./subjects.ts";
import { testSubject } from "./test-subject.ts";

testSubject("a directory with the built command and a second Arrow", () => onDisk(true), {
  seeds: 1,
  length: 80,
  schemaChanges: 10,
});
testSubject("a storage with its own row ids", onOwnStorage, { seeds: 3, length: 50, schemaChanges: 10 });
testSubject("a store shared by threads", sharedStore, { seeds: 3, length: 80, schemaChanges: 10 });
testSubject("a simulated cluster", simulatedCluster, { seeds: 3, length: 80, schemaChanges: 5 });
testSubject("one node with Flight and the command line", () => oneNode(true), {
  seeds: 1,
  length: 30,
  schemaChanges: 5,
});
