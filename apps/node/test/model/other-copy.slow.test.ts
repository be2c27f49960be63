/**
 * Runs the programs on stores of another copy of the packages (AV-4). The row types, batches, storages, SQL
 * and apps that they are used with are those of this copy.
 */
import { howMany } from "@khonsu/properties/how-many";
import { LevelStorage } from "@khonsu/storage-level";
import { DataType } from "apache-arrow";
import { afterAll, onTestFinished } from "vitest";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { otherCopy } from "../copies/other-copy.ts";
import { RowIdStorage } from "./row-id-storage.ts";
import { oneNode, onStorage, type Subject, sharedStore } from "./subjects.ts";
import { testSubject } from "./test-subject.ts";

const { core, threads, transport } = otherCopy();
const size = { seeds: howMany(1, 3), length: howMany(20, 60), schemaChanges: howMany(1, 5) };

// Later files of this worker must find apache-arrow as it was (AV-27).
afterAll(() => void Reflect.deleteProperty(DataType, Symbol.hasInstance));

function onDisk(): Promise<Subject> {
  const directory = new TemporaryDirectory("khonsu-model-");
  onTestFinished(() => directory[Symbol.dispose]());
  return onStorage(() => LevelStorage.open(directory.path), core.Khonsu);
}

function onOwnStorage(): Promise<Subject> {
  const storage = new RowIdStorage();
  return onStorage(async () => storage, core.Khonsu);
}

testSubject("another copy's store on disk", onDisk, size);
testSubject("another copy's store on a storage with its own row ids", onOwnStorage, size);
testSubject("another copy's store shared by threads", () => sharedStore(threads.SharedKhonsu), size);
testSubject("another copy's client", () => oneNode(false, transport.connectCluster), size);
