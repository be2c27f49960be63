/** Runs the programs of model.test.ts on the other kinds of store and through the other entry points. */
import { launchBrowser } from "@khonsu/properties/browser";
import { afterAll, describe, onTestFinished } from "vitest";
import { EtcdProcesses, hasEtcd } from "../../../../packages/consensus-etcd/test/etcd/etcd-processes.ts";
import { onIndexedDb } from "./indexed-db.ts";
import { etcdCluster, onDisk, oneNode, onOwnStorage, sharedStore, simulatedCluster } from "./subjects.ts";
import { testSubject } from "./test-subject.ts";

testSubject("a directory with the built command and a second Arrow", () => onDisk(true), {
  seeds: 1,
  length: 80,
  schemaChanges: 10,
});
testSubject("a storage with its own row ids", onOwnStorage, { seeds: 3, length: 50, schemaChanges: 10 });
testSubject("a store shared by threads", () => sharedStore(), { seeds: 3, length: 80, schemaChanges: 10 });
testSubject("a simulated cluster", simulatedCluster, { seeds: 3, length: 80, schemaChanges: 5 });
testSubject("one node with Flight and the command line", () => oneNode(true), {
  seeds: 1,
  length: 30,
  schemaChanges: 5,
});

describe.runIf(hasEtcd)("with etcd", () => {
  async function open() {
    const etcd = await EtcdProcesses.start(1);
    onTestFinished(() => etcd.stop());
    return etcdCluster((await etcd.ready()).endpoints);
  }
  testSubject("a cluster", open, { seeds: 1, length: 50, schemaChanges: 3 });
});

const { browser, reason } = await launchBrowser();
if (browser === undefined) process.stderr.write(`IndexedDB is not tested: ${reason}\n`);
afterAll(() => browser?.close());

describe.skipIf(browser === undefined)("with IndexedDB", () => {
  testSubject("the embedded store", (seed) => onIndexedDb(browser!, seed), {
    seeds: 1,
    length: 60,
    schemaChanges: 5,
  });
});
