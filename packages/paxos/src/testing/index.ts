/** For implementers of a storage: the compliance suite, the in-memory reference, and random records. */
export {
  type AcceptorStorageHarness,
  type AcceptorStorageSuiteOptions,
  acceptorStorageSuite,
} from "./acceptor-storage-suite.ts";
export { MemoryDisk } from "./memory-storage.ts";
